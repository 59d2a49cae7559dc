// Reads PostgreSQL's programs, files and server on a node. The call runs as the service user, who controls all these.
import { statSync } from 'node:fs';
import { dirname } from 'node:path';
import { z } from 'zod';
import { configurationVerdictSchema, testConfiguration } from '../../../bootstrap/server/configuration-test.ts';
import { timeOfDayMs } from '../../../lib/host/clock.ts';
import { readOrUndefined } from '../../../lib/host/files/bounded-read.ts';
import { isDirectory, readText } from '../../../lib/host/files/disk.ts';
import { findUser } from '../../../lib/host/identity.ts';
import { findChainExpiry } from '../../../lib/host/network/certificate-chain.ts';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import type { Exec } from '../../../lib/host/processes/exec.ts';
import { findSwapObstacle, readStorage } from '../../../lib/postgres/data/layout.ts';
import { measureFileSystem } from '../../../node/facts/file-system.ts';
import { debianConfigRoot, listDebianClusters, debianClusterSchema } from '../../../node/facts/starters.ts';
import { testLogin } from './logins.ts';
import { awaitAll, connectionTestSchema, listOf, readOutput, textsSchema } from './programs.ts';
import { collationDifferenceSchema, findServerLogin, readServer, serverFactsSchema } from './server.ts';

export const instanceSchema = z.object({
  user: z.string(),
  bindir: z.string(),
  pgdata: z.string(),
  config: z.string(),
  startOptions: z.string(),
  port: z.number(),
  socket: z.string().optional(),
  /** The connection parameters of a standby, without the host. */
  conninfo: z.string(),
  /** The other nodes. */
  peers: textsSchema,
});

export type Instance = z.infer<typeof instanceSchema>;

export const instanceFactsSchema = z.object({
  server: serverFactsSchema.optional(),
  /** Whether PostgreSQL would start with the node's configuration files. */
  configuration: configurationVerdictSchema.optional(),
  /** A replication login on each other node. */
  logins: listOf(connectionTestSchema),
  /** True if pg_wal is on the root file system. */
  walOnRoot: z.boolean(),
  /** Why a base backup cannot replace the data directory; undefined if nothing prevents that. */
  copyObstacle: z.string().optional(),
  /** Environment files that only Debian's pg_ctlcluster reads. */
  environmentFiles: textsSchema,
  certificates: listOf(z.object({ file: z.string(), days: z.number() })),
  disks: listOf(z.object({ what: z.string(), freeBytes: z.number(), bytes: z.number() })),
});

const answerSchema = instanceFactsSchema.extend({
  version: z.string(),
  icu: z.string().optional(),
  collations: listOf(collationDifferenceSchema),
  debianClusters: listOf(debianClusterSchema),
});

export type InstanceAnswer = z.infer<typeof answerSchema>;

export const instanceCall = defineNodeCall({
  name: 'verify-instance',
  request: instanceSchema,
  answer: answerSchema,
  run: (instance, { exec }) => readInstance(exec, instance),
});

async function readInstance(exec: Exec, instance: Instance): Promise<InstanceAnswer> {
  const { bindir, pgdata, config, startOptions, peers } = instance;
  // These come before any program is started: a disk that hangs stops this process, which could then end none.
  const files = readFiles(instance);
  const { libraries, running, ...rest } = await awaitAll({
    running: readRunningServer(exec, instance),
    libraries: readOutput(exec, 'ldd', `${bindir}/postgres`),
    logins: Promise.all(peers.map((host) => testLogin(exec, instance, host))),
    configuration: testConfiguration(exec, { bindir, instance: { data: pgdata, config }, startOptions }),
  });
  return { ...files, ...running, ...rest, icu: /libicuuc\.so\.([\d.]+) /.exec(libraries)?.[1] };
}

async function readRunningServer(exec: Exec, instance: Instance) {
  const said = await readOutput(exec, `${instance.bindir}/postgres`, '--version');
  const version = said.replace('postgres (PostgreSQL) ', '');
  const user = await findUser(instance.user, exec);
  const login = user && findServerLogin(instance, user);
  if (login === undefined) return { version, collations: [], certificates: [] };
  const { certificateFile: file, ...answers } = await readServer(login, Number.parseInt(version, 10));
  return { version, ...answers, certificates: file === undefined ? [] : readCertificate(file) };
}

/** Returns none if the file has no certificate. */
export function readCertificate(file: string): InstanceAnswer['certificates'] {
  const expiry = findChainExpiry(readText(file) ?? '')?.expiry;
  return expiry === undefined ? [] : [{ file, days: Math.trunc((expiry.getTime() - timeOfDayMs()) / 86_400_000) }];
}

function readFiles({ pgdata, config }: Instance) {
  const wal = `${pgdata}/pg_wal`;
  const disks = Object.entries({ data: pgdata, WAL: wal }).flatMap(([what, path]) => {
    if (!isDirectory(path)) return [];
    const { freeBytes, bytes } = measureFileSystem(path);
    return { what, freeBytes, bytes };
  });
  const debianClusters = listDebianClusters();
  const folders = debianClusters.filter(({ data }) => data === pgdata).map(({ name }) => `${debianConfigRoot}/${name}`);
  const environmentFiles = [...new Set([dirname(config), ...folders])]
    .map((folder) => `${folder}/environment`)
    .filter((file) => /^[ \t]*[^#\s]/m.test(readText(file) ?? ''))
    .toSorted();
  const walOnRoot = isDirectory(wal) && statSync(wal).dev === statSync('/').dev;
  // The test of the configuration reports a data directory that this user cannot read.
  const copyObstacle = readOrUndefined(() => findSwapObstacle(readStorage(pgdata)))?.split('. ')[0];
  return { disks, debianClusters, environmentFiles, walOnRoot, copyObstacle };
}
