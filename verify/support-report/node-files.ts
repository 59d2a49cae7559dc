// Collects a node's status, configuration and logs for `cfha report`, and changes nothing. Only programs that the node
// has run there, so this also works where the disks have no room for a copy of cfha.
import { dirname } from 'node:path';
import { groupLogDirectory } from '../../region/inventory/paths.ts';
import { createOutputReader, type ReadOutput } from '../../lib/host/hosts.ts';
import { findPasswdEntry } from '../../lib/host/identity.ts';
import { OperationalError, type Argv, type Exec } from '../../lib/host/processes/exec.ts';
import { pipelineArgv } from '../../lib/host/processes/shell.ts';
import { listClusterLogs } from '../../lib/pacemaker/cluster-log.ts';
import { parseConninfoOrEmpty } from '../../lib/postgres/client/conninfo.ts';
import type { HistoryEntry } from '../../status/history/entry.ts';
import type { CibFacts } from '../../status/facts/cib-facts.ts';
import { readBindir, readParameter } from '../../status/facts/cib-queries.ts';
import { repositoryFiles } from '../../region/repository/repository.ts';
import { parseSecretFile } from './secrets.ts';
import type { BundleFile } from './tar.ts';

export const statusFileNames = { text: 'status.txt', json: 'status.json' } as const;

/** A span of time, in ms since 1970. */
export type TimeSpan = { readonly sinceMs: number; readonly untilMs: number };

/**
 * The time ranges for which `cfha report` collects logs. `failure` is the time around the last failure, and `now` is
 * the time just before the report.
 */
export type LogSpans = Readonly<Partial<Record<'failure' | 'now', TimeSpan>>>;

const minuteMs = 60_000;
const failureKinds: readonly HistoryEntry['kind'][] = ['failover', 'restart', 'fencing', 'refusal'];

/**
 * Returns two time ranges: around the last failure, and the last half hour. If there was no failure, returns the last
 * two hours.
 */
export function selectLogSpans(entries: readonly HistoryEntry[], nowMs: number): LogSpans {
  const failure = entries.findLast(({ kind }) => failureKinds.includes(kind));
  if (failure === undefined) return { now: { sinceMs: nowMs - 120 * minuteMs, untilMs: nowMs } };
  const endMs = failure.phases.at(-1)?.atMs ?? failure.atMs;
  const around = { sinceMs: failure.atMs - 10 * minuteMs, untilMs: Math.min(nowMs, endMs + 10 * minuteMs) };
  return { failure: around, now: { sinceMs: nowMs - 30 * minuteMs, untilMs: nowMs } };
}

/** The caller must remove the secrets from all files. */
export type NodeFiles = Readonly<{ files: readonly BundleFile[]; secrets: readonly string[] }>;

/** A node that stops answering gives the files so far, and the cause in missing.txt. */
export async function collectNodeFiles(exec: Exec, cib: CibFacts, spans: LogSpans): Promise<NodeFiles> {
  const read = createOutputReader(exec, 60);
  const files: BundleFile[] = [];
  let secrets: readonly string[] = [];
  try {
    // The secrets come first, because no file may be passed on without them.
    secrets = await readSecrets(read, cib);
    for (const [name, ...parts] of [...listItems(cib), ...listLogItems(spans)]) {
      let text = '';
      for (const part of parts) text += await (typeof part === 'function' ? part(read) : read(captureArgv(part)));
      files.push({ name, text: text.slice(-maxFileBytes) });
    }
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    files.push({ name: 'missing.txt', text: `the output of the host is incomplete: ${error.message}\n` });
  }
  return { files, secrets };
}

const maxFileBytes = 4_000_000;

/** The name of a file, and the commands or functions whose outputs it has. */
type Item = readonly [name: string, ...parts: (Argv | ((read: ReadOutput) => Promise<string>))[]];

/** Prints the end of a program's output and errors. */
const captureArgv = (argv: Argv): Argv => ['sh', '-c', `"$@" 2>&1 | tail -c ${maxFileBytes}`, 'sh', ...argv];

const within = (seconds: number, ...argv: Argv): Argv => ['timeout', String(seconds), ...argv];

/** That user owns PostgreSQL's files, and could replace one by a link or a named pipe. */
function asPgdba({ postgres }: CibFacts, seconds: number, ...argv: Argv): Argv {
  return ['env', '--chdir=/', 'runuser', '-u', readParameter(postgres, 'pgdba'), '--', ...within(seconds, ...argv)];
}

async function readSecrets(read: ReadOutput, cib: CibFacts): Promise<readonly string[]> {
  const user = readParameter(cib.postgres, 'pgdba');
  const { passfile = '' } = parseConninfoOrEmpty(cib.postgres.attributes['primary_conninfo_opt']);
  const home = findPasswdEntry(await read(['getent', 'passwd', '--', user]), user)?.home ?? '';
  const names = (await read(['ls', '/etc/cfha'])).split('\n').filter((name) => /password|secret/.test(name));
  const head = (file: string): Argv => ['head', '-c', '20000', '--', file];
  const texts: string[] = [];
  for (const file of [...names.map((name) => `/etc/cfha/${name}`), '/root/.pgpass'])
    texts.push(await read(within(5, ...head(file))));
  for (const file of [passfile, `${home}/.pgpass`].filter(Boolean))
    texts.push(await read(asPgdba(cib, 5, ...head(file))));
  const repository = await read(within(5, ...head(repositoryFiles.config)));
  return [...texts, ...(repository.match(/(?<=^repo1-(cipher-pass|s3-key-secret)=).*/gm) ?? [])].flatMap(
    parseSecretFile,
  );
}

function listItems(cib: CibFacts): readonly Item[] {
  const pgdata = readParameter(cib.postgres, 'pgdata');
  const settings = dirname(readParameter(cib.postgres, 'config').replace('$pgdata', () => pgdata));
  const head = (file: string): Argv => asPgdba(cib, 5, 'head', '-c', String(maxFileBytes), '--', file);
  return [
    [statusFileNames.text, within(20, 'cfha', 'status')],
    [statusFileNames.json, within(20, 'cfha', 'status', '--json')],
    ['explain.txt', within(20, 'cfha', 'explain')],
    ['facts.json', within(20, 'cfha', 'explain', '--facts')],
    ['cluster.txt', within(10, 'crm_mon', '-Afr', '-1')],
    ['cib.xml', within(10, 'cibadmin', '--query')],
    ['fencing.txt', within(10, 'stonith_admin', '--history=*', '--verbose')],
    ['corosync.txt', within(5, 'corosync-cfgtool', '-s'), within(5, 'corosync-quorumtool')],
    ['corosync.conf', ['cat', '/etc/corosync/corosync.conf']],
    [
      'versions.txt',
      ['cat', '/etc/os-release'],
      ['uname', '-a'],
      ['cfha', '--version'],
      ['pacemakerd', '--version'],
      ['corosync', '-v'],
      asPgdba(cib, 20, `${readBindir(cib)}/postgres`, '--version'),
    ],
    [
      'machine.txt',
      ['uptime'],
      ['free', '-m'],
      within(10, 'df', '-h'),
      ['ip', 'address'],
      ['ip', 'route'],
      within(5, 'timedatectl'),
      listProcesses,
    ],
    ['postgresql.conf', head(`${settings}/postgresql.conf`)],
    ['pg_hba.conf', head(`${settings}/pg_hba.conf`)],
    ['postgresql.auto.conf', head(`${pgdata}/postgresql.auto.conf`)],
    ['server.log', (read) => readServerLog(read, cib)],
  ];
}

const clusterProgram = /(^|\/)(cfha|cfpgsql|corosync(-[a-z]+)?|pacemaker(d|-[a-z]+)|postgres|postmaster|sbd):?$/;

/** Only the cluster's own programs keep their arguments, because any other program may have secrets there. */
async function listProcesses(read: ReadOutput): Promise<string> {
  return (await read(within(20, 'ps', '-eww', '-o', 'pid,user,etime,args'))).replaceAll(/[^\n]+/g, (line) => {
    const words = line.trim().split(/\s+/, 4);
    return clusterProgram.test(words[3] ?? '') ? line : words.join(' ');
  });
}

/** Returns the last 1 MB of PostgreSQL's newest log file. */
async function readServerLog(read: ReadOutput, cib: CibFacts): Promise<string> {
  const logfile = readParameter(cib.postgres, 'logfile');
  const own = `${readParameter(cib.postgres, 'pgdata')}/log`;
  const places = [logfile, own, '/var/log/postgresql', groupLogDirectory].filter((path) => path.startsWith('/'));
  const tests = ['-maxdepth', '1', '-type', 'f', '!', '-name', '.*', '-printf', '%T@ %p\\n'];
  const [, , file] =
    [...(await read(asPgdba(cib, 20, 'find', '-L', ...places, ...tests))).matchAll(/^([\d.]+) (.+)$/gm)]
      .filter(([, , path = '']) => path === logfile || path.startsWith(`${own}/`) || path.endsWith('.log'))
      .toSorted(([, one], [, other]) => Number(other) - Number(one))[0] ?? [];
  return file === undefined ? '' : read(captureArgv(asPgdba(cib, 20, 'tail', '-c', '1000000', '--', file)));
}

const journalUnits = ['corosync', 'pacemaker', 'pcsd', 'cfha-*', 'postgresql@*'].map((unit) => `--unit=${unit}`);

function listLogItems(spans: LogSpans): readonly Item[] {
  return Object.entries(spans).flatMap(([name, { sinceMs, untilMs }]): Item[] => {
    const since = Math.floor(sinceMs / 1000);
    const until = Math.floor(untilMs / 1000);
    const times = [`--since=@${since}`, `--until=@${until}`];
    return [
      [`pacemaker-${name}.log`, (read) => readClusterLog(read, since, until)],
      [`journal-${name}.log`, within(30, 'journalctl', '--quiet', '--no-pager', ...times, ...journalUnits)],
    ];
  });
}

/**
 * Selects lines of pacemaker.log by their time, such as `Dec 24 13:00:09.123`. These timestamps have no year, so a
 * range across New Year has `since` > `until`.
 */
const selectLogLinesAwk = `{
  key = sprintf("%02d%02d%s", (index("JanFebMarAprMayJunJulAugSepOctNovDec", $1) + 2) / 3, $2, $3)
  if (since <= until ? key >= since && key <= until : key >= since || key <= until) print
}`;

async function readClusterLog(read: ReadOutput, since: number, until: number): Promise<string> {
  const format = async (seconds: number) => (await read(['date', '-d', `@${seconds}`, '+%m%d%H:%M:%S'])).trim();
  const select: Argv = [
    'awk',
    '-v',
    `since=${await format(since)}`,
    '-v',
    `until=${await format(until)}`,
    selectLogLinesAwk,
  ];
  let text = '';
  for (const print of await listClusterLogs(read, since))
    if (text.length < maxFileBytes) text = (await read(captureArgv(pipelineArgv(print, select)))) + text;
  return text;
}
