// One real server that the goals of cfha bootstrap create and change, and its clients.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { reachGoals, type GoalLoopOutcome, type SideEffects } from '../../../bootstrap/engine/goal-loop.ts';
import { buildRegionContext, type RegionContext } from '../../../bootstrap/context.ts';
import { startServerArgv } from '../../../bootstrap/server/commands.ts';
import { findNodeLayout } from '../../../region/inventory/node-layout.ts';
import type { Facts } from '../../../bootstrap/look/facts.ts';
import { formatMessage, type Message } from '../../../region/messages.ts';
import type { Command, Goal } from '../../../bootstrap/engine/goal.ts';
import { buildAccessWrittenGoal } from '../../../bootstrap/server/access-goal.ts';
import { buildDatabasesPresentGoal } from '../../../bootstrap/database/databases-goal.ts';
import { buildInstanceInitialisedGoal } from '../../../bootstrap/database/instance-goal.ts';
import { addApplicationKeys } from '../../../region/file/application-keys.ts';
import { regionFileSchema } from '../../../region/file/schema.ts';
import type { Argv, Result } from '../../../lib/host/processes/exec.ts';
import { localExec } from '../../../lib/host/processes/spawn.ts';
import { selectDialect } from '../../../lib/pacemaker/dialect.ts';
import { aSurvey, passwords } from '../../unit/bootstrap/pretend-hosts.ts';
import type { Rig } from '../agent/side.ts';
import { makeRoot } from '../postgres/instance.ts';
import { recordedRegion } from '../region/kinds/recorded.ts';
import { buildLookRequest } from '../../../bootstrap/look/look-request.ts';
import { lookCall } from '../../../bootstrap/look/call.ts';
import { buildCallCommand } from '../../../lib/host/node-calls/call.ts';
import { parseLook } from './look.ts';

export type Server = Readonly<{ root: string; port: number; bindir: string }>;

export function makeServer(rig: Rig, n: number): Server {
  const root = makeRoot(rig, `access${String(n)}`);
  return { root, port: 6500 + n, bindir: rig.programs };
}

/**
 * Returns the context of a region with these keys of `postgres`. The region's first node is this host, without
 * Pacemaker.
 */
export function contextOf({ root, port, bindir }: Server, postgres: object = {}, removeForeign = false): RegionContext {
  const version = Number(/(\d+)\/bin/.exec(bindir)?.[1]);
  const file = {
    ...recordedRegion,
    nodes: [
      { name: 'db1', address: '127.0.0.11' },
      { name: 'db2', address: '127.0.0.12' },
    ],
    vip: { address: '127.0.0.100', prefix: 24 },
    postgres: {
      ...recordedRegion.postgres,
      data: join(root, 'main'),
      port,
      clients: ['127.0.0.1/32'],
      parameters: { socketdir: root },
      ...postgres,
    },
  };
  const spec = regionFileSchema.parse(addApplicationKeys(file));
  const layout = findNodeLayout(spec, { ...aSurvey, servers: { [version]: bindir } }, version);
  const executable = { path: '', bytes: 0, sha256: '' };
  return buildRegionContext({
    spec,
    layout,
    passwords,
    dialect: selectDialect(aSurvey.versions),
    executable,
    removeForeign,
  });
}

const run = (argv: Argv, input = ''): Promise<Result> => localExec({ argv, input, timeoutMs: 3_600_000 });

/** Runs a command that must succeed, and returns its output. */
export async function must(argv: Argv, input?: string): Promise<string> {
  const { code, stdout, stderr } = await run(argv, input);
  if (code !== 0) throw new Error(`${argv.slice(0, 4).join(' ')}: exit code ${String(code)}\n${stderr}`);
  return stdout;
}

/** Looks at this host as cfha bootstrap does. The second node has no data yet. */
export async function look(context: RegionContext): Promise<Facts> {
  const { spec, layout } = context;
  const host = parseLook(await localExec(buildCallCommand(lookCall, buildLookRequest(spec, layout, 'db1', context))));
  return { hosts: { db1: host, db2: { ...host, data: { state: 'absent' }, server: { state: 'stopped' } } } };
}

/** Returns a message on one line, with its code and its remedy. */
export function describeMessage(message: Message): string {
  const { says, todo } = formatMessage(message);
  return `${message.code}: ${says}. ${todo}`;
}

type Goals = readonly Goal[];
const goalsOf = (context: RegionContext): Goals =>
  [buildInstanceInitialisedGoal, buildAccessWrittenGoal, buildDatabasesPresentGoal].map((goal) => goal(context));

/** Returns what these goals lack. */
export async function drift(context: RegionContext, goals: Goals = goalsOf(context)): Promise<readonly string[]> {
  const facts = await look(context);
  return goals.flatMap((goal) => goal.lacks(facts));
}

/**
 * Reaches the goals by their own commands, of which `interfere` may take over some. Returns what the commands did, and
 * their notes.
 */
export async function reach(
  context: RegionContext,
  goals: Goals = goalsOf(context),
  interfere: (command: Command) => Promise<unknown> = () => Promise.resolve(),
): Promise<readonly string[]> {
  const done: string[] = [];
  const world: SideEffects = {
    collectFacts: async () => ({ facts: await look(context) }),
    act: async (command) => {
      const { summary, run: argv, input } = command;
      done.push(summary);
      await interfere(command);
      const result = await run(argv, input);
      if (result.code !== 0) return { failed: result.stderr };
      done.push(...(command.readNotes?.(result) ?? []).map(describeMessage));
      return undefined;
    },
    wait: () => Promise.resolve(),
    seconds: () => 0,
    shouldStop: () => false,
    report: () => undefined,
    mayRestart: false,
    clusterStatus: () => Promise.resolve(''),
  };
  const outcome: GoalLoopOutcome = await reachGoals(goals, await look(context), world);
  if (outcome.ended !== 'done') throw new Error(JSON.stringify(outcome));
  return done;
}

/** Creates the instance and starts it. */
export async function create(server: Server, postgres: object = {}): Promise<RegionContext> {
  const context = contextOf(server, postgres);
  await reach(context);
  await must(startServerArgv(context, context.layout.data, [`unix_socket_directories=${server.root}`]));
  return context;
}

export async function end({ root, bindir }: Server): Promise<void> {
  await run([
    'runuser',
    '-u',
    'postgres',
    '--',
    `${bindir}/pg_ctl`,
    '-D',
    join(root, 'main'),
    '-m',
    'immediate',
    'stop',
  ]);
}

/** Runs SQL as the superuser, over the local socket. */
export function asSuperuser({ root, port, bindir }: Server, sql: string): Promise<string> {
  return must(
    [
      'env',
      '-C',
      '/',
      'runuser',
      '-u',
      'postgres',
      '--',
      `${bindir}/psql`,
      '-XAtq',
      '-h',
      root,
      '-p',
      String(port),
      '-v',
      'ON_ERROR_STOP=1',
      '-d',
      'postgres',
      '-f',
      '-',
    ],
    sql,
  );
}

type Login = Readonly<{ role: string; password: string; database: string; replication?: boolean }>;

/** Runs SQL as a client does, over the network. Throws the error of psql. */
export function asClient(
  { root, port, bindir }: Server,
  { role, password, database, replication }: Login,
  sql: string,
) {
  const passfile = join(root, `${role}.pgpass`);
  writeFileSync(passfile, `*:*:*:${role}:${password}\n`, { mode: 0o600 });
  const target = `host=127.0.0.1 port=${String(port)} user=${role} dbname=${database} passfile=${passfile}${replication === true ? ' replication=true' : ''}`;
  return must([
    `${bindir}/psql`,
    '-XAtqw',
    '-v',
    'ON_ERROR_STOP=1',
    '-d',
    target,
    ...sql.split('\n').flatMap((one) => ['-c', one]),
  ]);
}
