// Reads the settings of a running server, and those of a new instance. The programs run as the service user, on a host
// that may lack cfha.
import * as z from 'zod';
import { cleanLine } from '../../lib/host/foreign-text.ts';
import { OperationalError, type Argv } from '../../lib/host/processes/exec.ts';
import { quoted } from '../../lib/host/processes/shell.ts';
import { parseJson } from '../../lib/json.ts';
import { limits } from '../../lib/limits.ts';
import { decodeBase64, type ScriptOutput } from '../../lib/host/processes/script-output.ts';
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

/** The shell function `report KEY` prints its input as one line. */
export const reportFunction = `report() { echo "$1 $(head -c ${limits.sourceAnswer.max} | base64 -w0)"; }\n`;

// An old server or a role without privileges answers only some of the questions. A role that may only replicate answers
// the last one.
const askServerProgram = `${reportFunction}IFS= read -r PGPASSWORD
export PGPASSWORD PGREQUIREAUTH='!password' PGCLIENTENCODING=UTF8 PGOPTIONS='' PGDATABASE=postgres
client=$1/psql target=$2
ask() { timeout 70 "$client" -XAtqw -d "$target" -c 'SET search_path = pg_catalog; SET statement_timeout = 0; SET role = none' -c "$1" 2>&1; }
ask ${quoted(settingsSql)} | report settings
ask ${quoted(linesSql)} | report lines
ask ${quoted(`SELECT ${countConnectionsSql}`)} | report connections
{ ask ${quoted(`SELECT ${formatServerUseSql(true)}`)} || ask ${quoted(`SELECT ${formatServerUseSql(false)}`)}; } | report use
ask 'SELECT 1' >/dev/null || timeout 70 "$client" -XAtqwz0 -d "$target replication=1" -c 'SHOW ALL' | report shown
echo end`;

/** Returns the command for `parseServer`. The command reads a line with the password. */
export const askServerArgv = (bindir: string, connection: string): Argv => [
  'sh',
  '-uc',
  askServerProgram,
  'read-settings',
  bindir,
  connection,
];

// Only a server tells the defaults and units of its build, and only initdb tells what it chooses on this host.
const askNewInstanceProgram = String.raw`${reportFunction}bindir=$1; shift
unset TMPDIR; work=$(mktemp -dt cfha-test.XXXXXXXX)
trap 'rm -rf -- "$work"' EXIT
trap 'exit 1' HUP INT PIPE TERM
if "$bindir/initdb" --help | grep -q -e '-N,'; then set -- -N "$@"; fi
"$bindir/initdb" -D "$work/data" --auth=reject "$@" >/dev/null
printf '%s\n' "COPY (${settingsSql.replaceAll('\n', '')}) TO '$work/rows' (FORMAT csv, QUOTE E'\\001', DELIMITER E'\\002')" |
  "$bindir/postgres" --single -D "$work/data" postgres >/dev/null
report settings <"$work/rows"
echo end`;

/**
 * Returns the command that prints the settings of a temporary instance, for `parseServer`. `options` are those of
 * initdb.
 */
export const askNewInstanceArgv = (bindir: string, options: readonly string[]): Argv => [
  'sh',
  '-euc',
  askNewInstanceProgram,
  'read-defaults',
  bindir,
  ...options,
];

const readAnswer = (output: ScriptOutput, key: string): string => decodeBase64(output.one(key)) ?? '';

const parseRows = <T>(schema: z.ZodType<T>, answer: string): readonly T[] =>
  answer.split('\n').flatMap((line) => schema.safeParse(parseJson(line)).data ?? []);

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
export function parseServer(output: ScriptOutput): FormerServer & { readonly ofAgent: Values } {
  const answer = readAnswer(output, 'settings');
  const rows = parseRows(rowSchema, answer).filter(
    ({ name, context }) => context !== 'internal' || fixedNames.includes(name),
  );
  const shown = parseShownValues(readAnswer(output, 'shown'));
  if (rows.length + shown.size === 0)
    throw new OperationalError(cleanLine(answer.trim()) || 'the server returned no answer');
  const lines = parseRows(lineSchema, readAnswer(output, 'lines'));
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
  const [config, data] = [all.get('config_file'), all.get('data_directory')];
  const [connections] = parseRows(z.number(), readAnswer(output, 'connections'));
  return {
    definitions,
    inForce: new Map([...listDefaults(definitions), ...configured]),
    isComplete: config !== undefined,
    configured,
    altered: [...lines, ...rows].filter(({ file }) => file.endsWith('/postgresql.auto.conf')).map(({ name }) => name),
    isConfigOutside: config !== `${data ?? ''}/postgresql.conf`,
    use: parseRows(serverUseSchema, readAnswer(output, 'use'))[0] ?? { ...noUse, connections },
    ofAgent: toValues(ofServer.filter(({ file }) => isAgentFile(file))),
  };
}

function parseShownValues(answer: string): Values {
  const rows = [...answer.matchAll(/([^\0]*)\0([^\0]*)\0[^\0]*\0/gy)];
  return new Map(rows.map(([, name = '', value = '']) => [name.toLowerCase(), value === '(disabled)' ? '' : value]));
}
