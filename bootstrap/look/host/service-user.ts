// The part of the look that runs as the service user: its files, its data directory, its archive, and the questions to
// PostgreSQL. It has one process for all of them, and changes nothing.
import { accessSync, constants } from 'node:fs';
import * as z from 'zod';
import { readHead, readOrUndefined } from '../../../lib/host/files/bounded-read.ts';
import { exists } from '../../../lib/host/files/disk.ts';
import { decodeLosslessly } from '../../../lib/host/files/lossless-text.ts';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import type { Exec } from '../../../lib/host/processes/exec.ts';
import { limits } from '../../../lib/limits.ts';
import { formatPgOptionsAssignment } from '../../../lib/postgres/client/session-settings.ts';
import { recordOf } from '../../../lib/record-schema.ts';
import { ownerWalFactSchema, readOwnerWalFacts, walPlacesSchema } from '../../wal-volume/volume-facts.ts';
import { archiveAnswerSchema, askRepository, hasBackupIn, isWritableDirectory, readArchive } from './archive.ts';
import { dataFactsSchema, readDataFacts, readDataLine } from './data.ts';
import { hashedFileSchema, hashFiles, isRegularFile } from './files.ts';

const texts = z.array(z.string()).readonly();

export const postgresQuestionSchema = z.object({
  data: z.string(),
  bindir: z.string(),
  port: z.number(),
  /** Empty for the default of psql. */
  socket: z.string(),
  /** The query of `formatServerFactsSql`. */
  sql: z.string(),
  /** The databases whose extensions are listed. */
  extended: texts,
  /** `certificate`: the server's file, if the region uses TLS. */
  vip: z.object({ address: z.string(), role: z.string(), certificate: z.string().optional() }).optional(),
  /** The programs of archive_command and restore_command. */
  programs: texts,
  archive: z.string().optional(),
  /** `argv` is run only if the file `config` exists. */
  repository: z.object({ config: z.string(), argv: z.tuple([z.string()], z.string()).readonly() }).optional(),
  wal: walPlacesSchema.optional(),
  /** Only on a site of a pair. `write`: its own archive. */
  site: z.object({ write: z.string().optional() }).optional(),
});

const requestSchema = postgresQuestionSchema.extend({
  files: texts,
  /** False if the data directory is missing, or is a mount point. */
  readsData: z.boolean(),
  /** The processes that run the program `postgres` of `bindir`. */
  serverPids: z.array(z.number()).readonly(),
});
type Request = z.infer<typeof requestSchema>;

export const postgresAnswerSchema = z.object({
  data: dataFactsSchema,
  access: z.string().optional(),
  /** The JSON of the query. Undefined if no server runs, and empty if it has not answered. */
  server: z.string().optional(),
  extensions: recordOf(texts).optional(),
  vipAnswers: z.boolean().optional(),
  runnablePrograms: texts.optional(),
  archive: archiveAnswerSchema.optional(),
  /** The output of pgBackRest. */
  repository: z.string().optional(),
  walVolume: z.array(ownerWalFactSchema).optional(),
  site: z.object({ hasStandbySignal: z.boolean(), canArchive: z.boolean(), hasBackup: z.boolean() }).optional(),
});
export type PostgresAnswer = z.infer<typeof postgresAnswerSchema>;

async function askServer(exec: Exec, request: Request): Promise<Pick<PostgresAnswer, 'server' | 'extensions'>> {
  const { data, bindir, socket, port, sql, extended, serverPids } = request;
  if (!serverPids.includes(Number(readDataLine(data, 'postmaster.pid')))) return {};
  const psql = ['env', formatPgOptionsAssignment(), `${bindir}/psql`, '-XAtq', '-v', 'ON_ERROR_STOP=1'] as const;
  const place = [...(socket === '' ? [] : ['-h', socket]), '-p', String(port)];
  const ask = async (database: string, input: string): Promise<string> => {
    const argv = [...psql, ...place, '-d', database, '-f', '-'] as const;
    const { code, stdout } = await exec({ argv, input, timeoutMs: 20_000, maxOutputChars: 1_048_576 });
    return code === 0 ? stdout : '';
  };
  const server = await ask('postgres', sql);
  // One session at a time, because the server may have few connections left.
  const extensions = new Map<string, readonly string[]>();
  for (const name of server === '' ? [] : extended)
    extensions.set(name, (await ask(name, 'SELECT extname FROM pg_extension')).match(/\S+/g) ?? []);
  return { server, extensions: Object.fromEntries(extensions) };
}

async function readData(exec: Exec, request: Request): Promise<PostgresAnswer> {
  const { data, bindir, readsData } = request;
  if (!readsData) return { data: { state: 'absent' } };
  const file = `${data}/pg_hba.conf`;
  const bytes = isRegularFile(file) ? (readHead(file, limits.accessFile.max) ?? Buffer.alloc(0)) : undefined;
  const [facts, server] = await Promise.all([readDataFacts(exec, data, bindir), askServer(exec, request)]);
  return { data: facts, access: bytes && decodeLosslessly(bytes), ...server };
}

/** The server logs a role that pg_hba.conf refuses, but not a client that leaves when it is asked for its password. */
async function pingVip(exec: Exec, { vip, bindir, port }: Request): Promise<boolean> {
  if (vip === undefined) return false;
  const { address, role, certificate = '' } = vip;
  const { code } = await exec({
    argv: [`${bindir}/pg_isready`, '-q', '-t', '3', '-h', address, '-p', String(port), '-U', role, '-d', 'postgres'],
    // By default libpq would repeat a refused connection in clear text.
    env: { PGSSLMODE: exists(certificate) ? 'require' : 'prefer', PGPASSFILE: '/nonexistent' },
    timeoutMs: 20_000,
  });
  return code === 0;
}

async function readSite(exec: Exec, data: string, write: string | undefined): Promise<PostgresAnswer['site']> {
  const [canArchive, hasBackup] =
    write === undefined
      ? [false, false]
      : await Promise.all([isWritableDirectory(exec, write), hasBackupIn(exec, write)]);
  return { hasStandbySignal: exists(`${data}/standby.signal`), canArchive, hasBackup };
}

function mayExecute(program: string): boolean {
  const test = (): true => {
    accessSync(program, constants.X_OK);
    return true;
  };
  return readOrUndefined(test) ?? false;
}

export const serviceUserLookCall = defineNodeCall({
  name: 'look-as-service-user',
  request: requestSchema,
  answer: z.object({ files: z.array(hashedFileSchema), postgres: postgresAnswerSchema }),
  run: async (request, { exec }) => {
    const { data, wal } = request;
    const [ofData, vipAnswers, archive, repository, site] = await Promise.all([
      readData(exec, request),
      pingVip(exec, request),
      request.archive === undefined ? undefined : readArchive(exec, request.archive),
      request.repository && askRepository(exec, request.repository.argv),
      request.site && readSite(exec, data, request.site.write),
    ]);
    const runnablePrograms = request.programs.filter(mayExecute);
    const walVolume = wal && readOwnerWalFacts(wal, data);
    const postgres = { ...ofData, vipAnswers, runnablePrograms, archive, repository, walVolume, site };
    return { files: hashFiles(request.files), postgres };
  },
});
