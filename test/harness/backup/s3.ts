// A real S3 server: conda-forge's MinIO, with one bucket and a certificate of its own. The update check is off.
import { spawn, type ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ensureCondaPackage, findMicromamba } from '../postgres/installations.ts';
import { say } from '../suite/case.ts';
import { Skip } from '../suite/skip.ts';
import { cacheRoot } from '../testbed/layout.ts';
import { exitCode, must } from '../testbed/processes.ts';
import { expect, waitUntil } from '../waiting.ts';

/** `host`: the name in the certificate. `launch`: starts a program in the network of the clients. */
type Site = Readonly<{
  folder: string;
  host: string;
  address: string;
  launch?: (argv: readonly string[]) => ChildProcess;
}>;

export type S3Server = Readonly<{
  /** The value of `backup.repository.s3`. */
  keys: Readonly<{ endpoint: string; bucket: string; access_key: string; secret_key: { file: string }; ca: string }>;
  /** The directory with the objects of the bucket. */
  objects: string;
  secret: string;
  start: () => Promise<void>;
  stop: () => Promise<void>;
}>;

const [port, bucket, accessKey] = [19_443, 'backups', 'cfha-test'];

async function ensureMinio(): Promise<string> {
  const [micromamba, dir] = [findMicromamba(), join(cacheRoot, 'minio')];
  if (micromamba === undefined) throw new Skip('needs MinIO: put micromamba on PATH');
  await ensureCondaPackage({ micromamba, name: 'minio-server', dir }, say);
  return join(dir, 'bin/minio');
}

/** Returns the content of a private file, which gets a random text if it is missing. */
export function ensureSecret(file: string): string {
  if (!existsSync(file)) writeFileSync(file, randomBytes(24).toString('base64'), { mode: 0o600 });
  return readFileSync(file, 'utf8');
}

/** Returns the path of a self-signed certificate, which is created if it is missing. */
export async function ensureCertificate(folder: string, host: string): Promise<string> {
  const [certificate, key] = [join(folder, 'public.crt'), join(folder, 'private.key')];
  if (existsSync(certificate)) return certificate;
  mkdirSync(folder, { recursive: true });
  const names = ['-subj', `/CN=${host}`, '-addext', `subjectAltName=DNS:${host}`];
  const kind = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes'];
  await must('openssl', ['req', '-x509', ...kind, ...names, '-keyout', key, '-out', certificate]);
  return certificate;
}

/** Runs `work` while the server runs. */
export async function withS3<T>(site: Site, work: (server: S3Server) => Promise<T>): Promise<T> {
  const { folder, host, address, launch = (argv: readonly string[]) => spawn('env', argv) } = site;
  const [objects, file] = [join(folder, 'data', bucket), join(folder, 'secret')];
  mkdirSync(objects, { recursive: true });
  const [ca, secret] = [await ensureCertificate(join(folder, 'certs'), host), ensureSecret(file)];
  const isolation = ['MINIO_UPDATE=off', 'MINIO_CALLHOME_ENABLE=off', 'MINIO_BROWSER=off', `HOME=${folder}`];
  const login = [`MINIO_ROOT_USER=${accessKey}`, `MINIO_ROOT_PASSWORD_FILE=${file}`];
  const options = ['--address', `${address}:${port}`, '--certs-dir', join(folder, 'certs'), join(folder, 'data')];
  const argv = ['env', '-i', ...isolation, ...login, await ensureMinio(), 'server', ...options];
  let child: ChildProcess | undefined;
  const start = (): Promise<void> => untilServing((child = launch(argv)));
  const stop = async (): Promise<void> => {
    if (child?.kill('SIGKILL') === true) await exitCode(child);
  };
  const keys = { endpoint: `${host}:${port}`, bucket, access_key: accessKey, secret_key: { file }, ca };
  try {
    await start();
    return await work({ keys, objects, secret, start, stop });
  } finally {
    await stop();
  }
}

async function untilServing(child: ChildProcess): Promise<void> {
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream?.on('data', (bytes: Buffer) => (output += bytes.toString()));
  await waitUntil('MinIO serves', () => Promise.resolve(output.includes('API: https') || child.exitCode !== null), 300);
  expect(child.exitCode === null, `MinIO has ended: ${output}`);
}
