// The commands `cfha init`, which writes a region file, and `cfha schema`, which prints the JSON Schema of region files.
import { lookup } from 'node:dns/promises';
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { findAnswerProblems, findFileProblems } from './answer-problems.ts';
import { buildRegionFile, questions, type Answers, type Question } from './questions.ts';
import { formatCommentedFile } from './commented-file.ts';
import type { PasswordFile } from './present-passwords.ts';
import type { RunningCluster } from './cluster-facts.ts';
import { deriveRegionFile } from './running-cluster.ts';
import { addManageiqKeys } from '../application-keys.ts';
import { formatJsonSchema } from '../json-schema.ts';
import { readSmallFile } from '../../../lib/host/files/transfer.ts';
import { quoted } from '../../../lib/host/processes/shell.ts';
import { createSpawnExec } from '../../../lib/host/processes/spawn.ts';
import type { Exec } from '../../../lib/host/processes/exec.ts';
import { queryCibArgv } from '../../../lib/pacemaker/cib/state.ts';
import { parseCibConfiguration, type Configuration } from '../../../lib/pacemaker/cib/configuration.ts';
import { parseCorosyncConf, type CorosyncConf } from '../../../lib/pacemaker/corosync-conf.ts';
import { formatPgOptionsAssignment } from '../../../lib/postgres/client/session-settings.ts';
import type { Output } from '../../../lib/host/terminal.ts';
import { isLoopback } from '../../../lib/host/network/address.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { isPostgresAgent } from '../../../meta/agent-names.ts';

/** The output of `cfha init`, and the function that reads an answer from the terminal. */
export type InitTerminal = Output & {
  /** Prints a question and returns the line that is typed. Without a terminal, this property is undefined. */
  readonly line: ((text: string) => Promise<string>) | undefined;
};
type CommandLineAnswers = Readonly<Record<keyof Answers, string | undefined>>;
export type InitOptions = {
  readonly answers: CommandLineAnswers;
  readonly fromCluster: boolean;
  readonly preset?: 'manageiq' | undefined;
  /** The keys of `ssh` in the region file. */
  readonly ssh?: Readonly<Record<'user' | 'identity', string | undefined>>;
  readonly output: string | undefined;
};

export function schemaCommand({ out }: Output): number {
  out(formatJsonSchema());
  return 0;
}

/** Writes a region file. Exit codes: 0 written, 1 the cluster does not answer, 2 an answer is missing or invalid, or the file exists. */
export async function initCommand(options: InitOptions, terminal: InitTerminal): Promise<number> {
  if (options.fromCluster) return initFromCluster(options, terminal);
  const answers = await readAnswers(options.answers, terminal);
  const missing = Object.entries(questions).filter(([name]) => getOwn(answers, name) === '');
  if (missing.length > 0) {
    const flags = missing.map(([, { flag, example }]) => `  --${flag} '${example}'\n`);
    terminal.err(`cfha: required options are missing:\n${flags.join('')}`);
    return 2;
  }
  const plain = { ...buildRegionFile(answers), ...selectSshKeys(options) };
  const file = options.preset === undefined ? plain : { ...plain, postgres: addManageiqKeys(plain.postgres) };
  const wrong = findFileProblems(answers, file);
  for (const what of wrong) terminal.err(`cfha: ${what}\n`);
  if (wrong.length > 0) return 2;
  return writeRegionFile(
    formatCommentedFile(file, ['Write each password into the named file, alone on one line, with mode 0600.']),
    options,
    terminal,
  );
}

/** Returns the key `ssh` with the values that flags have set. Without such a flag, the file leaves the key out. */
function selectSshKeys({ ssh }: InitOptions): { ssh?: object } {
  const entries = Object.entries(ssh ?? {}).filter(([, value]) => value !== undefined);
  return entries.length === 0 ? {} : { ssh: Object.fromEntries(entries) };
}

async function readAnswers(given: CommandLineAnswers, terminal: InitTerminal): Promise<Answers> {
  const answers: Record<string, string> = {};
  for (const name of Object.keys(questions) as (keyof Answers)[]) {
    const flag = given[name];
    answers[name] = flag === undefined ? await askQuestion(name, terminal) : applyDefaultAnswer(name, flag);
  }
  return answers as Answers;
}

/** The maximum number of times that a question is asked. Without a limit the question would repeat forever after Ctrl-D. */
const maxAttempts = 3;

/**
 * Asks up to `maxAttempts` times until the answer is valid, so that a typing error does not discard the other answers. Returns the last
 * answer.
 */
async function askQuestion(name: keyof Answers, terminal: InitTerminal, attempt = 1): Promise<string> {
  const typed = await terminal.line?.(formatQuestion(questions[name]));
  const answer = applyDefaultAnswer(name, typed ?? '');
  const problems = findAnswerProblems(name, answer);
  if (typed === undefined || problems.length === 0 || attempt === maxAttempts) return answer;
  for (const problem of problems) terminal.err(`cfha: ${problem}\n`);
  return askQuestion(name, terminal, attempt + 1);
}

const formatQuestion = ({ asks, example, usual = `for example ${example}` }: Question): string =>
  `${asks} (${usual}): `;

function applyDefaultAnswer(name: keyof Answers, answer: string): string {
  const { usual = '' }: Question = questions[name];
  return answer.trim() === '' ? usual : answer.trim();
}

async function initFromCluster(options: InitOptions, terminal: InitTerminal): Promise<number> {
  const running = await readRunningCluster(createSpawnExec());
  if ('problem' in running) {
    terminal.err(`cfha: ${running.problem}\n`);
    return 1;
  }
  const made = deriveRegionFile(running);
  if ('problem' in made) {
    terminal.err(`cfha: ${made.problem}\n`);
    return 2;
  }
  const code = writeRegionFile(
    formatCommentedFile({ ...(made.file as Record<string, unknown>), ...selectSshKeys(options) }, made.notes),
    options,
    terminal,
  );
  if (code === 0 && options.output !== undefined) writePasswordFiles(made.passwords, dirname(options.output), terminal);
  return code;
}

/** Writes the passwords that the CIB contains into the files that the region file names. An existing file is not overwritten. */
function writePasswordFiles(passwords: readonly PasswordFile[], folder: string, { out, err }: Output): void {
  for (const { file, password } of passwords) {
    const path = join(folder, file);
    try {
      writeFileSync(path, `${password}\n`, { flag: 'wx', mode: 0o600 });
      out(`Wrote ${path} with a password from the CIB\n`);
    } catch (error) {
      err(`cfha: ${path} cannot be written: ${error instanceof Error ? error.message : String(error)}\n`);
    }
  }
}

// Queries PostgreSQL's version, its settings from configuration files, and its databases, the largest first. Also queries the client
// networks in CIDR notation: those from which pg_hba.conf admits the owner of the largest database.
const serverFactsSql = `WITH databases AS (
  SELECT datname::text AS name, pg_get_userbyid(datdba)::text AS owner, row_number() OVER (ORDER BY pg_database_size(oid) DESC, oid) AS place
  FROM pg_database WHERE NOT datistemplate AND datname <> 'postgres')
SELECT json_build_object(
  'version', current_setting('server_version_num')::int / 10000,
  'settings', (SELECT json_object_agg(name, current_setting(name)) FROM pg_settings WHERE source = 'configuration file'),
  'databases', (SELECT json_agg(json_build_object('name', name, 'owner', owner) ORDER BY place) FROM databases),
  'networks', (SELECT json_agg(DISTINCT network(set_masklen(ip, prefix))::text)
               FROM (SELECT CASE WHEN netmask IS NOT NULL THEN address::inet END AS ip, netmask FROM pg_hba_file_rules, databases
                     WHERE type LIKE 'host%' AND auth_method <> 'reject'
                       AND place = 1 AND database && ARRAY['all', name] AND user_name && ARRAY['all', owner]) rules,
                 generate_series(0, CASE family(ip) WHEN 4 THEN 32 ELSE 128 END) prefix
               WHERE host(netmask(set_masklen(ip, prefix))) = netmask AND NOT ip <<= '127.0.0.0/8' AND NOT ip <<= '::1'))`;

async function readRunningCluster(exec: Exec): Promise<RunningCluster | { problem: string }> {
  const conf = readSmallFile('/etc/corosync/corosync.conf');
  if ('problem' in conf)
    return {
      problem: `/etc/corosync/corosync.conf ${conf.problem}. Run cfha init --from-cluster on a node of the cluster`,
    };
  const cib = await exec({ argv: queryCibArgv, timeoutMs: 20_000 });
  if (cib.code !== 0) return { problem: 'the cluster does not answer on this node (systemctl status pacemaker)' };
  const configuration = parseCibConfiguration(cib.stdout);
  const psql = [
    'runuser',
    '-u',
    'postgres',
    '--',
    'env',
    formatPgOptionsAssignment(),
    'psql',
    '-XAtq',
    ...listSocketOptions(configuration),
    '-d',
    'postgres',
    '-c',
    serverFactsSql,
  ] as const;
  const answer = await exec({ argv: psql, timeoutMs: 20_000 });
  const corosync = await resolveNodeAddresses(parseCorosyncConf(conf.text));
  return {
    corosync,
    quorumAddress: corosync.device && (await resolveAddress(corosync.device.host)),
    configuration,
    server: answer.code === 0 ? parseServerRow(answer.stdout) : undefined,
  };
}

/** Returns the options with which psql finds the socket of the cluster's PostgreSQL. */
function listSocketOptions({ resources }: Configuration): string[] {
  const { pgport, socketdir } =
    Object.values(resources).find((one) => one && isPostgresAgent(one.agent))?.attributes ?? {};
  return [...(pgport ? [`--port=${pgport}`] : []), ...(socketdir ? [`--host=${socketdir}`] : [])];
}

/** Replaces host names in corosync.conf by their addresses. A name that does not resolve is left unchanged. */
async function resolveNodeAddresses(conf: CorosyncConf): Promise<CorosyncConf> {
  const nodes = conf.nodes.map(async ({ name, address, second }) => ({
    name,
    address: (await resolveAddress(address)) ?? address,
    ...(second === undefined ? {} : { second: (await resolveAddress(second)) ?? second }),
  }));
  return { ...conf, nodes: await Promise.all(nodes) };
}

/** Returns the first address of a host that is not a loopback address; undefined if there is none. */
async function resolveAddress(host: string): Promise<string | undefined> {
  const found = await lookup(host, { all: true }).catch(() => []);
  return found.find(({ address }) => !isLoopback(address))?.address;
}

function parseServerRow(json: string): RunningCluster['server'] {
  const result = JSON.parse(json) as {
    version: number;
    settings: Record<string, string> | null;
    databases: { name: string; owner: string }[] | null;
    networks: string[] | null;
  };
  const { version, settings, databases, networks } = result;
  return { version, settings: settings ?? {}, databases: databases ?? [], networks: networks ?? [] };
}

/**
 * Writes the region file to the given path or to standard output. Refuses to overwrite an existing file. The file gets mode 0600, because
 * options of fence devices can be secret.
 */
function writeRegionFile(text: string, { output, fromCluster }: InitOptions, { out, err }: Output): number {
  if (output === undefined) {
    out(text);
    return 0;
  }
  try {
    writeFileSync(output, text, { flag: 'wx', mode: 0o600 });
  } catch (error) {
    err(`cfha: ${output} cannot be written: ${error instanceof Error ? error.message : String(error)}\n`);
    return 2;
  }
  out(
    `Wrote ${output}. Next: put the passwords into their files, then run cfha ${fromCluster ? 'adopt' : 'bootstrap'} ${quoted(output)} --plan\n`,
  );
  return 0;
}
