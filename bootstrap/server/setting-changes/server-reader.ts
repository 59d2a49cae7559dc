// Reads the settings of a running server, and those of a new instance. The calls are the service user's.
import { basename } from 'node:path';
import * as z from 'zod';
import { withScratchDirectory } from '../../../lib/host/files/directories.ts';
import { makeDirectory, readText, replaceFile } from '../../../lib/host/files/disk.ts';
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import { findLastLine } from '../../../lib/host/hosts.ts';
import { getOwnIdentity } from '../../../lib/host/identity.ts';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import { OperationalError, type Command, type Exec } from '../../../lib/host/processes/exec.ts';
import { agentConfigName } from '../../../lib/postgres/settings/main-config.ts';
import type { Client } from '../../source/copy/clients.ts';
import { askPsql } from '../../source/look/answers.ts';
import { parseRows } from '../../source/look/source-facts.ts';
import { countConnectionsSql, formatServerUseSql, noUse, serverUseSchema } from './server-use.ts';
import { isAgentFile, type Definitions, type FormerServer, type Values } from './former-server.ts';

// reset_val is the value before the session's own SET. Unlike the column setting, it also has an archive_command that
// is not in use.
const settingsSql = `SELECT row_to_json(r) FROM (SELECT lower(name) AS name, vartype AS type, unit, context, source, sourcefile AS file,
  reset_val AS value, boot_val AS initial FROM pg_settings) r`;
const linesSql = `SELECT row_to_json(r) FROM (SELECT lower(name) AS name, setting AS value, sourcefile AS file FROM pg_file_settings
  WHERE name IS NOT NULL ORDER BY seqno) r`;

const text = z
  .string()
  .nullable()
  .transform((value) => value ?? '');
const lineSchema = z.object({ name: text, value: text, file: text });
const rowSchema = lineSchema.extend({ type: text, unit: text, context: text, source: text, initial: text });
type Row = z.infer<typeof rowSchema>;

/** The output of psql for each question. */
const serverAnswersSchema = z.object({
  settings: z.string(),
  lines: z.string().optional(),
  connections: z.string().optional(),
  use: z.string().optional(),
  shown: z.string().optional(),
});
type ServerAnswers = z.infer<typeof serverAnswersSchema>;

/**
 * An old server or a role without privileges answers only some of the questions. A role that may only replicate answers
 * the last one. They are asked in turn, because the sessions are counted.
 */
export async function askServer(client: Client): Promise<ServerAnswers> {
  const prologue = 'SET search_path = pg_catalog; SET statement_timeout = 0; SET role = none';
  const ask = (sql: string) => askPsql(client, ['-c', prologue, '-c', sql]);
  const settings = await ask(settingsSql);
  if (!settings.isAnswered && !(await ask('SELECT 1')).isAnswered) {
    const replication = { ...client, connection: `${client.connection} replication=1` };
    const shown = await askPsql(replication, ['-z0', '-c', 'SHOW ALL']);
    return { settings: settings.text, shown: shown.isAnswered ? shown.text : '' };
  }
  const lines = await ask(linesSql);
  const connections = await ask(`SELECT ${countConnectionsSql}`);
  const full = await ask(`SELECT ${formatServerUseSql(true)}`);
  const use = full.isAnswered ? full : await ask(`SELECT ${formatServerUseSql(false)}`);
  return { settings: settings.text, lines: lines.text, connections: connections.text, use: use.text };
}

/** The answer is for `parseServer`. */
export const serverSettingsCall = defineNodeCall({
  name: 'server-settings',
  request: z.object({ bindir: z.string(), connection: z.string(), password: z.string() }),
  answer: serverAnswersSchema,
  run: askServer,
});

async function run(exec: Exec, command: Command): Promise<string> {
  const { code, stdout, stderr, failure } = await exec(command);
  if (code === 0) return stdout;
  throw new OperationalError(findLastLine(stderr) ?? `${command.argv[0]}: ${failure ?? `exit code ${String(code)}`}`);
}

/** `options` are those of initdb. `control`: a pg_control of the same version, in base64. */
const newInstanceSchema = z.object({
  bindir: z.string(),
  options: z.array(z.string()).readonly(),
  control: z.string().optional(),
});
type NewInstance = z.infer<typeof newInstanceSchema>;

/** Only a server tells the defaults and units of its build, and only initdb tells what it chooses on this host. */
async function askNewInstance({ bindir, options }: NewInstance, work: string, exec: Exec): Promise<string> {
  const initdb = `${bindir}/initdb`;
  const data = `${work}/data`;
  const rows = `${work}/rows`;
  const noSync = (await exec({ argv: [initdb, '--help'] })).stdout.includes('-N,') ? ['-N'] : [];
  await run(exec, { argv: [initdb, '-D', data, '--auth=reject', ...noSync, ...options] });
  const input = `COPY (${settingsSql.replaceAll('\n', '')}) TO '${rows}' (FORMAT csv, QUOTE E'\\001', DELIMITER E'\\002')\n`;
  await run(exec, { argv: [`${bindir}/postgres`, '--single', '-D', data, 'postgres'], input });
  return readText(rows) ?? '';
}

async function decodeControl({ bindir, control = '' }: NewInstance, work: string, exec: Exec): Promise<string> {
  if (control === '') return '';
  makeDirectory(`${work}/global`, { ...getOwnIdentity(), mode: 0o700 });
  replaceFile(`${work}/global/pg_control`, Buffer.from(control, 'base64'), { ...getOwnIdentity(), mode: 0o600 });
  return run(exec, { argv: [`${bindir}/pg_controldata`, work] });
}

/** Answers with the settings of a temporary instance, for `parseServer`, and with the output of pg_controldata. */
export const newInstanceSettingsCall = defineNodeCall({
  name: 'new-instance-settings',
  request: newInstanceSchema,
  answer: z.object({ settings: z.string(), control: z.string() }),
  run: (request, { exec }) =>
    withScratchDirectory('cfha-test.', async (work) => ({
      settings: await askNewInstance(request, work, exec),
      control: await decodeControl(request, work, exec),
    })),
});

/** What initdb fixes. The other read-only settings describe the build, or follow from others. */
export const fixedNames: readonly string[] = ['data_checksums', 'wal_segment_size'];

/** A server finds some defaults at its start. Those that it derives from other settings keep their -1 or 0 here. */
function findFallback({ source, context, value, initial }: Row): string {
  const isFound = ['default', 'environment variable'].includes(source) && !['-1', '0'].includes(initial);
  return isFound || context === 'internal' ? value : initial;
}

const toValues = (rows: readonly { readonly name: string; readonly value: string }[]): Values =>
  new Map(rows.map(({ name, value }) => [name, value]));

export const listDefaults = (definitions: Definitions): Values =>
  new Map([...definitions].map(([name, { fallback }]) => [name, fallback]));

/**
 * `ofAgent`: the values from the files of a resource agent. Throws `OperationalError` if the server has not answered.
 */
export function parseServer(answers: ServerAnswers): FormerServer & { readonly ofAgent: Values } {
  const answer = answers.settings;
  const rows = parseRows(rowSchema, answer).filter(
    ({ name, context }) => context !== 'internal' || fixedNames.includes(name),
  );
  const shown = parseShownValues(answers.shown);
  if (rows.length + shown.size === 0)
    throw new OperationalError(cleanLine(answer.trim()) || 'the server returned no answer');
  const lines = parseRows(lineSchema, answers.lines);
  const definitions = new Map(
    rows.map((row) => [
      row.name,
      { type: row.type, unit: row.unit, fallback: findFallback(row), needsRestart: row.context === 'postmaster' },
    ]),
  );
  // The files have the server's value where a role, a database or the session has its own, and where no library defines
  // the setting.
  const ofServer = rows.filter(({ source }) => ['configuration file', 'command line'].includes(source));
  const unset = toValues(rows.filter(({ source }) => source === 'default'));
  const configured = new Map([
    ...toValues(lines.filter(({ name }) => !unset.has(name))),
    ...toValues(ofServer),
    ...shown,
  ]);
  const all = new Map([...toValues(rows), ...shown]);
  const config = all.get('config_file');
  const inside = `${all.get('data_directory') ?? ''}/postgresql.conf`;
  const isInsideIncluded = basename(config ?? '') === agentConfigName && rows.some(({ file }) => file === inside);
  const [connections] = parseRows(z.number(), answers.connections);
  return {
    definitions,
    inForce: new Map([...listDefaults(definitions), ...configured]),
    isComplete: config !== undefined,
    configured,
    altered: [...lines, ...rows].filter(({ file }) => file.endsWith('/postgresql.auto.conf')).map(({ name }) => name),
    isConfigOutside: config !== inside && !isInsideIncluded,
    use: parseRows(serverUseSchema, answers.use)[0] ?? { ...noUse, connections },
    ofAgent: toValues(ofServer.filter(({ file }) => isAgentFile(file))),
  };
}

function parseShownValues(answer = ''): Values {
  const rows = [...answer.matchAll(/([^\0]*)\0([^\0]*)\0[^\0]*\0/gy)];
  return new Map(rows.map(([, name = '', value = '']) => [name.toLowerCase(), value === '(disabled)' ? '' : value]));
}
