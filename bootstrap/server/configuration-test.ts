// Lets the installed PostgreSQL test a configuration, without changing it and without the node's own server.
//
// Only a starting server reads pg_hba.conf and compares settings with each other. So the test starts one in a temporary
// directory that has nothing but a control file. If that server accepts the files, it looks for its WAL next, and ends
// by itself.
import { basename, dirname, join, resolve } from 'node:path';
import { z } from 'zod';
import { readBoundedText, readFileSize, readOrUndefined } from '../../lib/host/files/bounded-read.ts';
import { placeScratchEntry, removeOwnDirectory, withScratchDirectory } from '../../lib/host/files/directories.ts';
import { findEntry, makePrivateDirectory, readNames } from '../../lib/host/files/tree.ts';
import { monotonicMs } from '../../lib/host/clock.ts';
import { cleanLine } from '../../lib/host/foreign-text.ts';
import { buildCallCommand, defineNodeCall, parseCallAnswer } from '../../lib/host/node-calls/call.ts';
import { OperationalError, timeoutExitCode, type Argv, type Exec, type Result } from '../../lib/host/processes/exec.ts';
import { describeSystemError } from '../../lib/host/system-error.ts';
import { parseServerOptions } from '../../lib/postgres/settings/config-files.ts';
import { getUserName } from '../../lib/node/data/places.ts';
import { addCfhaInclude } from '../../lib/node/data/settings-files.ts';

const testSchema = z.object({
  bindir: z.string(),
  /** The data directory and the postgresql.conf of an instance. Without them, the new files are tested alone. */
  instance: z.object({ data: z.string(), config: z.string() }).optional(),
  /** The agent's parameter start_opt. */
  startOptions: z.string().optional(),
  /** The texts that are tested in the place of cfha.conf and pg_hba.conf. */
  newFiles: z.object({ settings: z.string(), access: z.string() }).optional(),
  /** True if the call fails unless the configuration is accepted, as a goal needs it. */
  mustPass: z.boolean().optional(),
});

type ConfigurationTest = z.infer<typeof testSchema>;

/** `because`: the messages of PostgreSQL, or why the test did not run. */
export const configurationVerdictSchema = z.object({
  state: z.enum(['accepted', 'refused', 'untested']),
  because: z.string(),
});

type ConfigurationVerdict = z.infer<typeof configurationVerdictSchema>;

const limitSeconds = 60;

export const configTestCall = defineNodeCall({
  name: 'test-configuration',
  request: testSchema,
  answer: configurationVerdictSchema,
  run: async (test, { exec }) => {
    const verdict = await testConfiguration(exec, test);
    if (test.mustPass === true && verdict.state !== 'accepted') throw new OperationalError(verdict.because);
    return verdict;
  },
});

/** Returns root's command for the test. Its time limit holds also if the call itself waits for a disk. */
export function buildConfigurationTest({
  user,
  ...test
}: ConfigurationTest & Readonly<{ user: string }>): Readonly<{ argv: Argv; input: string }> {
  const { argv, input } = buildCallCommand(configTestCall, test, user);
  return { argv: ['timeout', '-k', '5', String(limitSeconds + 10), ...argv], input };
}

export function parseConfigurationVerdict(result: Result): ConfigurationVerdict {
  try {
    return parseCallAnswer(configTestCall, result);
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    return { state: 'untested', because: cleanLine(error.message, 2000) };
  }
}

/** After these words, PostgreSQL's messages quote a piece of a line, which may be part of a password. */
const quotedPiecePattern =
  /(name=value format|option name|secret list|token too long|near token|ldapbindpasswd=|radiussecrets=)[^\n]*/;

/** Returns PostgreSQL's message about a line of a configuration file, without anything that may be secret. */
export function hideQuotedPiece(message: string): string {
  return message.replace(quotedPiecePattern, '$1 …');
}

class Refusal extends OperationalError {}

/** Only the service user may call this. */
export async function testConfiguration(exec: Exec, test: ConfigurationTest): Promise<ConfigurationVerdict> {
  try {
    await withScratchDirectory('cfha-test.', (work) => runTest(createBench(exec, work), test));
    return { state: 'accepted', because: '' };
  } catch (error) {
    const because = error instanceof OperationalError ? error.message : describeSystemError(error);
    if (because === undefined) throw error;
    return { state: error instanceof Refusal ? 'refused' : 'untested', because: cleanLine(because, 2000) };
  }
}

/** `log`: the whole standard error. */
type Outcome = Result & Readonly<{ log: string }>;

/** `run` runs a program in the temporary data directory, within the time that is left. */
type Bench = Readonly<{ work: string; run: (...argv: Argv) => Promise<Outcome> }>;

function createBench(exec: Exec, work: string): Bench {
  const deadline = monotonicMs() + limitSeconds * 1000;
  const run: Bench['run'] = async (...argv) => {
    let log = '';
    const seconds = Math.max(1, Math.ceil((deadline - monotonicMs()) / 1000));
    // timeout(1) also ends the children of a server.
    const result = await exec({
      argv: ['timeout', '-k', '5', String(seconds), ...argv],
      cwd: `${work}/data`,
      onErrorOutput: (text) => (log += text),
    });
    if (result.code === undefined || result.code === timeoutExitCode)
      throw new OperationalError(`${basename(argv[0])}: ${result.failure ?? 'timed out'}`);
    return { ...result, log };
  };
  return { work, run };
}

const quoteEnd = ({ stderr }: Result): string => stderr.trim().split('\n').slice(-3).join(' ');

async function runTest(bench: Bench, test: ConfigurationTest): Promise<void> {
  const { work, run } = bench;
  const postgres = `${test.bindir}/postgres`;
  const data = test.instance?.data ?? '';
  const main = arrangeFiles(`${work}/view`, test);
  const major = await writeControlFile(bench, test.bindir, data);
  const options = listServerOptions(test, { work, main, major });
  const show = async (name: string, ...more: string[]): Promise<string> => {
    const shown = await run(postgres, '-C', name, ...options, ...more);
    return shown.code === 0 ? shown.stdout.replace(/\n$/, '') : refuse(shown.log, work);
  };
  const hba = test.newFiles === undefined ? await show('hba_file', '-D', data) : `${dirname(main)}/pg_hba.conf`;
  const ssl = await show('ssl');
  if (ssl === 'on') await makeCertificate(bench);
  const tls = [
    '--ssl_cert_file=cert',
    '--ssl_key_file=key',
    '--ssl_ca_file=',
    '--ssl_crl_file=',
    '--ssl_dh_params_file=',
  ];
  const { code, log } = await run(postgres, ...options, `--hba_file=${hba}`, `--ssl=${ssl}`, ...tls);
  if (code !== 0 && !/^FATAL: {2}required WAL directory/m.test(log)) refuse(log, work);
  requireNoSkippedFile(log, `${work}/view`);
}

/**
 * Returns the path of postgresql.conf in the view. There, links repeat its directory and the parents, so that relative
 * includes lead to the present files. The agent writes its included files only before a start, so they are left out.
 */
function arrangeFiles(view: string, { instance, newFiles }: ConfigurationTest): string {
  const config = resolve('/', instance?.config ?? 'postgresql.conf');
  const main = view + config;
  makePrivateDirectory(dirname(main));
  const text = instance === undefined ? '' : readSettings(config);
  if (instance !== undefined) linkEntries(view, dirname(config));
  placeScratchEntry(main, { text: newFiles === undefined ? text : addCfhaInclude(text) });
  if (newFiles === undefined) return main;
  placeScratchEntry(`${dirname(main)}/cfha.conf`, { text: newFiles.settings });
  placeScratchEntry(`${dirname(main)}/pg_hba.conf`, { text: newFiles.access });
  return main;
}

function readSettings(config: string): string {
  const found = readBoundedText(config, 16 * 1024 * 1024);
  if ('text' in found) return found.text.replaceAll(/^.*# added by pgsql RA[ \t\r]*$/gm, '');
  throw new OperationalError(
    'problem' in found ? `${config} ${found.problem}` : `${config}: No such file or directory`,
  );
}

function linkEntries(view: string, directory: string): void {
  // `requireNoSkippedFile` notices what is missing from a directory that cannot be listed.
  for (const name of readOrUndefined(() => readNames(directory)) ?? []) {
    const target = join(directory, name);
    if (findEntry(view + target) === undefined) placeScratchEntry(view + target, { target });
  }
  if (directory !== '/') linkEntries(view, dirname(directory));
}

const dataFolders =
  'base global pg_dynshmem pg_multixact/members pg_multixact/offsets pg_notify pg_stat_tmp pg_subtrans pg_tblspc pg_wal pg_xact';

/**
 * Returns the major version. The first step of initdb writes the control file, and then fails for lack of other
 * directories. Some settings depend on the size of a WAL segment.
 */
async function writeControlFile({ work, run }: Bench, bindir: string, data: string): Promise<number> {
  const own = `${work}/data`;
  for (const folder of dataFolders.split(' ')) makePrivateDirectory(`${own}/${folder}`);
  const major = Number(/\d+/.exec((await run(`${bindir}/postgres`, '--version')).stdout)?.[0]);
  const control = await run(`${bindir}/pg_controldata`, '-D', data);
  const segment = /^Bytes per WAL segment: *(\d+)/m.exec(control.stdout)?.[1] ?? '16777216';
  placeScratchEntry(`${own}/PG_VERSION`, { text: `${major}\n` });
  placeScratchEntry(`${own}/postgresql.conf`, { text: '' });
  const small = ['--shared_buffers=1MB', '--huge_pages=off', '--wal_init_zero=off'];
  const mode = major < 15 ? ['-x1'] : [];
  const boot = await run(`${bindir}/postgres`, '--boot', ...mode, '-F', '-D', '.', '-X', segment, ...small);
  if (!readFileSize(`${own}/global/pg_control`)) throw new OperationalError(quoteEnd(boot));
  removeOwnDirectory(`${own}/pg_wal`);
  if (data !== '') placeScratchEntry(`${own}/postgresql.auto.conf`, { target: `${data}/postgresql.auto.conf` });
  return major;
}

/** These keep the server within its directory, and off the network. PostgreSQL still checks what they override. */
function listServerOptions(
  { startOptions = '' }: ConfigurationTest,
  { work, main, major }: Readonly<{ work: string; main: string; major: number }>,
): readonly string[] {
  const given = Object.entries(parseServerOptions(startOptions, 'start_opt'));
  const fixed = `--ident_file=/dev/null --listen_addresses= --shared_preload_libraries= --fsync=off --shared_buffers=1MB
    --wal_buffers=64kB --huge_pages=off --logging_collector=off --log_destination=stderr --log_line_prefix=
    --log_min_messages=error --log_error_verbosity=default --lc_messages=C`;
  return [
    ...given.map(([name, { value }]) => `--${name}=${value}`),
    '-D.',
    `--data_directory=${work}/data`,
    `--config_file=${main}`,
    `--external_pid_file=${work}/pid`,
    `--unix_socket_directories=${work}`,
    ...fixed.split(/\s+/),
    ...(major < 15 ? ['--stats_temp_directory=pg_stat_tmp'] : []),
  ];
}

/** A node may not have its certificate yet, so ciphers and protocols are tested with a temporary one. */
async function makeCertificate({ run }: Bench): Promise<void> {
  const words = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-384 -nodes -subj /CN=test -keyout key -out cert';
  const made = await run('openssl', ...words.split(' '));
  if (made.code !== 0)
    throw new OperationalError(`openssl has made no certificate for the test of the TLS settings: ${quoteEnd(made)}`);
}

/** The view lacks the files of a directory that the user can enter but not list. include_if_exists passes over them. */
function requireNoSkippedFile(log: string, view: string): void {
  const pattern = new RegExp(`^LOG:  skipping missing configuration file .${RegExp.escape(view)}(.*).$`, 'gm');
  for (const [, file = ''] of log.matchAll(pattern))
    if (readFileSize(file) !== undefined)
      throw new OperationalError(`${file} was left out, because ${getUserName()} cannot list a directory above it`);
}

/** Throws the server's complaints, with the real paths. The remark that a rule cannot match prevents no start. */
function refuse(log: string, work: string): never {
  if (!/^(FATAL:|postgres: )/m.test(log)) throw new OperationalError('the server has ended without a verdict');
  const lines = log
    .replaceAll(/^.*cannot match because[^]*?(^CONTEXT:.*\n?|(?![^]))/gm, '')
    .split('\n')
    .filter((line) => line !== '' && !/^LOG: +(starting|listening|skipping missing|database system)/.test(line))
    .map((line) => hideQuotedPiece(line).replaceAll(/^([A-Z]+|postgres): +|\.$/g, ''));
  throw new Refusal(lines.slice(0, 12).join('; ').replaceAll(`${work}/view`, '').replaceAll(`${work}/data/`, ''));
}
