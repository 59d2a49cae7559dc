// Bare hosts, a sites file on the administrator's host, and the calls of `cfha sites bootstrap`.
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { stringify } from 'yaml';
import { serviceName } from '../../../../sites/bootstrap/paths.ts';
import { passwords, pairOn, type Pair } from '../../../harness/sites/pair.ts';
import { say } from '../../../harness/suite/case.ts';
import type { Suite } from '../../../harness/testbed/disks/rootfs.ts';
import { addressOf } from '../../../harness/testbed/layout.ts';
import type { Testbed } from '../../../harness/testbed/testbed.ts';
import { expect, waitUntil } from '../../../harness/waiting.ts';

const built = join(import.meta.dirname, '../../../../dist/cfha');
const pathOf = ({ testbed }: Pair, name: string): string => join(testbed.layout.dir, name);
const commandOf = (pair: Pair) => [built, 'sites', 'bootstrap', pathOf(pair, 'sites.yaml')];

export const writeSecret = (pair: Pair, name: string, text: string): void =>
  writeFileSync(pathOf(pair, name), `${text}\n`, { mode: 0o600 });

const purgeClusterSoftware = `systemctl stop pcsd
dpkg --purge --force-all pacemaker pacemaker-cli-utils corosync pcs resource-agents fence-agents >/dev/null 2>&1`;

type Hosts = Readonly<{ nodes?: number; interval?: number; purge?: string; suite?: Suite }>;

/**
 * Boots hosts that have neither an instance, cfha nor the cluster software. `purge`: the script that removes packages.
 */
export async function bootBareHosts(
  testbed: Testbed,
  { nodes = 3, interval = 5, purge = purgeClusterSoftware, suite = 'bookworm' }: Hosts = {},
): Promise<Pair> {
  await testbed.up({ nodes, suite, say });
  const pair = pairOn(testbed, { guarded: true, interval }, (line) => say(line.trimEnd()));
  await Promise.all(testbed.nodes().map((node) => pair.sh(node, purge, { timeoutMs: 600_000 })));
  writeSecret(pair, 'cloudforms.password', passwords.cloudforms);
  writeSecret(pair, 'replicator.password', 'of:the\\standby');
  writeSecret(pair, 'witness.secret', 'a secret of the testbed');
  return { ...pair, service: serviceName };
}

export type Keys = Readonly<Record<string, unknown>> & { readonly postgres?: object };

export function writeSitesFile(pair: Pair, { postgres, ...keys }: Keys): void {
  const file = {
    pair: 'global',
    first: { host: 'db1', address: addressOf('db1') },
    second: { host: 'db2', address: addressOf('db2') },
    ssh: { identity: pair.testbed.layout.key },
    failover: { failures: 3, interval: pair.options.interval, automatic: true },
    tls: 'none',
    postgres: {
      replication: { user: 'replicator', password: { file: 'replicator.password' } },
      database: { name: 'vmdb_production', owner: 'cloudforms', password: { file: 'cloudforms.password' } },
      // The second network is that from which the tests watch the gates.
      clients: ['10.77.0.0/24', '10.99.0.0/16'],
      ...postgres,
    },
    accept: ['CLOCK_NOT_KEPT'],
    ...keys,
  };
  writeFileSync(pathOf(pair, 'sites.yaml'), stringify(file));
}

type Expected = Readonly<{ code: number; says: string }>;

async function runBootstrap(pair: Pair, options: readonly string[]) {
  const found = await pair.on('admin', [...commandOf(pair), ...options], { timeoutMs: 1_200_000 });
  const output = found.stderr + found.stdout;
  pair.say(`$ cfha sites bootstrap sites.yaml ${options.join(' ')}\n${output}`);
  return { code: found.code, output };
}

/** Runs `cfha sites bootstrap` with these options. Fails with another exit code, or if the output lacks the text. */
export async function expectRun(pair: Pair, { code, says }: Expected, ...options: readonly string[]): Promise<string> {
  const found = await runBootstrap(pair, options);
  expect(found.code === code && found.output.includes(says), `exit code ${found.code}; expected ${code} and "${says}"`);
  return found.output;
}

/** Runs a command of cfha with the sites file on the administrator's host. Returns its output. */
export async function runWithFile(pair: Pair, words: string, codes: readonly number[] = [0]): Promise<string> {
  const { code, stdout, stderr } = await pair.on('admin', [built, ...words.split(' '), pathOf(pair, 'sites.yaml')], {
    timeoutMs: 600_000,
  });
  pair.say(`$ cfha ${words} sites.yaml\n${stderr}${stdout}`);
  expect(
    codes.some((one) => one === code),
    `cfha ${words}: exit code ${code}`,
  );
  return stderr + stdout;
}

/** `--check` looks once, and on a slow machine a witness can miss its second for an answer. */
export async function untilNoDrift(pair: Pair): Promise<void> {
  await waitUntil('--check finds no drift', async () => (await runBootstrap(pair, ['--check'])).code === 0, 300);
}

/** Kills a run as soon as one of its JSON events contains the text. */
export async function killRunAt(pair: Pair, text: string): Promise<void> {
  const child = pair.testbed.start('admin', [...commandOf(pair), '--json'], { stdio: ['ignore', 'pipe', 'ignore'] });
  const ended = once(child, 'exit');
  const deadline = setTimeout(() => child.kill('SIGTERM'), 1_200_000);
  let last = '';
  expect(child.stdout !== null, 'the run has an output');
  for await (last of createInterface({ input: child.stdout })) if (last.includes(text)) break;
  child.kill('SIGKILL');
  await ended;
  clearTimeout(deadline);
  expect(last.includes(text), `the run has ended before "${text}": ${last}`);
  pair.say(`killed at "${text}"`);
}

export async function ask(pair: Pair, node: string, sql: string): Promise<string> {
  const argv = ['env', '-C', '/', 'runuser', '-u', 'postgres', '--', 'psql', '-XAtqc', sql, 'vmdb_production'];
  const { code, stdout, stderr } = await pair.on(node, argv);
  expect(code === 0, `${node}: ${sql}: ${stderr}`);
  return stdout.trim();
}

/** `line`: the arguments for a shell, in the folder of sites.yaml. */
export async function expectCall(
  pair: Pair,
  line: string,
  { code = 0, says = '', cfha = built } = {},
): Promise<string> {
  const argv = ['env', '-C', pair.testbed.layout.dir, 'sh', '-c', `exec "$0" ${line} 2>&1`, cfha];
  const found = await pair.on('admin', argv, { timeoutMs: 1_200_000 });
  pair.say(`$ cfha ${line}\n${found.stdout}`);
  expect(
    found.code === code && found.stdout.includes(says),
    `${line}: exit code ${found.code}; expected ${code} and "${says}"`,
  );
  return found.stdout;
}

/** psql ends with its session, and connects no second time. */
export async function underOneSession(pair: Pair, work: () => Promise<unknown>): Promise<void> {
  await ask(
    pair,
    'db1',
    'create table if not exists beats (at timestamptz default now()); grant all on beats to cloudforms',
  );
  const stop = join(pair.testbed.layout.dir, `stop-session-${Date.now()}`);
  const script = `until [ -e "$1" ]; do echo 'insert into beats default values;'; sleep 0.1; done |
    PGPASSWORD=$(cat "$2") psql -Xq -v ON_ERROR_STOP=1 -h "$3" -U cloudforms vmdb_production`;
  const session = pair.on('admin', ['sh', '-c', script, 'session', stop, pair.passwordFile, addressOf('db1')], {
    timeoutMs: 1_200_000,
  });
  await work().finally(() => pair.on('admin', ['touch', stop]));
  const { code, stderr } = await session;
  expect(code === 0, `the session has ended: ${stderr}`);
  const gaps = 'select at - lag(at) over (order by at) as gap from beats';
  pair.say(
    `rows and longest gap of the session: ${await ask(pair, 'db1', `select count(*), max(gap) from (${gaps}) g`)}`,
  );
}
