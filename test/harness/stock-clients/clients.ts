// Clients without any timeout or keepalive setting. Each program prints `HABIT works` or `HABIT error TEXT`, and ends
// with its input.
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Stage } from '../region/stage.ts';
import { installPackages } from '../suite/debian-packages.ts';
import { clientDefaults } from '../testbed/client-process.ts';
import { becomesTrue, expect } from '../waiting.ts';

const program = (name: string): string => join(import.meta.dirname, name);
export const jdbcDriver = '/usr/share/java/postgresql.jar';

export const drivers = {
  libpq: {
    argv: ['/usr/bin/python3', program('client.py')],
    packages: { 'python3-psycopg2': '/usr/lib/python3/dist-packages/psycopg2' },
  },
  JDBC: {
    argv: ['java', '-XX:TieredStopAtLevel=1', '-cp', jdbcDriver, program('Client.java')],
    packages: { 'default-jdk-headless': '/usr/bin/javac', 'libpostgresql-jdbc-java': jdbcDriver },
  },
  // Only this driver must be told to use TLS.
  'node-postgres': { argv: ['env', 'PGSSLMODE=no-verify', process.execPath, program('client.ts')], packages: {} },
  Rails: {
    argv: ['ruby', program('client.rb')],
    packages: { 'ruby-activerecord': '/usr/share/doc/ruby-activerecord', 'ruby-pg': '/usr/share/doc/ruby-pg' },
  },
} as const;

const statements = { send: 'insert into writes default values', query: 'select pg_sleep(2)', listen: 'listen news' };

export type Group = Readonly<{
  driver: keyof typeof drivers;
  host: string;
  habits: readonly (keyof typeof statements)[];
}>;
type Line = Readonly<{ atMs: number; text: string }>;
export type StockClient = Readonly<{
  name: string;
  host: string;
  listErrors: () => readonly Line[];
  works: () => boolean;
}>;

/** Collects the lines of a program, which must end with its input. */
function follow(stage: Stage, node: string, argv: readonly string[]): Disposable & { lines: readonly Line[] } {
  const child = stage.testbed.start(node, argv, { stdio: ['pipe', 'pipe', 'inherit'] });
  expect(child.stdout !== null, 'the program has no output');
  const lines: Line[] = [];
  createInterface(child.stdout).on('line', (text) => lines.push({ atMs: Date.now(), text }));
  return { lines, [Symbol.dispose]: () => void child.stdin?.destroy() };
}

/** Returns the clients when all work. They end with the stack. */
export async function startStockClients(
  stage: Stage,
  groups: readonly Group[],
  stack: DisposableStack,
): Promise<readonly StockClient[]> {
  const { user, database } = clientDefaults;
  const script = `PGUSER=${user} PGDATABASE=${database} PGPASSWORD=$(cat "$0") exec "$@"`;
  const clients = groups.flatMap(({ driver, host, habits }) => {
    installPackages(drivers[driver].packages);
    const argv = [...drivers[driver].argv, host, ...habits.map((habit) => `${habit}=${statements[habit]}`)];
    const { lines } = stack.use(
      follow(stage, 'admin', ['sh', '-c', script, stage.region.passwords.cloudforms.file, ...argv]),
    );
    return habits.map((habit) => ({
      name: `${driver} (${habit}) at ${host}`,
      host,
      listErrors: () => lines.filter(({ text }) => text.startsWith(`${habit} error`)),
      works: () => lines.findLast(({ text }) => text.startsWith(habit))?.text === `${habit} works`,
    }));
  });
  await untilAllWork(clients);
  return clients;
}

export async function untilAllWork(clients: readonly StockClient[]): Promise<void> {
  await becomesTrue(() => clients.every(({ works }) => works()), { seconds: 120 });
  const failing = clients.filter(({ works }) => !works());
  const describe = ({ name, listErrors }: StockClient) => `${name} does not work: ${listErrors().at(-1)?.text ?? ''}`;
  expect(failing.length === 0, failing.map(describe).join('\n'));
}

/** Returns when the last client has got its first error since a time; Infinity while one has none. */
export function findLastTold(clients: readonly StockClient[], sinceMs: number): number {
  return Math.max(
    ...clients.map(({ listErrors }) => listErrors().find(({ atMs }) => atMs >= sinceMs)?.atMs ?? Infinity),
  );
}

/** Returns a function that tells when an address has become usable on any node, since this call. */
export function watchAddresses(stage: Stage, stack: DisposableStack): (address: string) => number | undefined {
  const argv = ['sh', '-c', 'ip -oneline monitor address & read -r line; kill $!'];
  const monitors = stage.nodes.map((node) => stack.use(follow(stage, node, argv)));
  return (address) =>
    monitors
      .flatMap(({ lines }) => lines)
      .toSorted((a, b) => a.atMs - b.atMs)
      .find(({ text }) => text.includes(` ${address}/`) && !/^Deleted|tentative/.test(text))?.atMs;
}
