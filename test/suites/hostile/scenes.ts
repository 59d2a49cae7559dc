// The situations in which the agent is called: what has happened before, which servers run, and the action.
import { chownSync } from 'node:fs';
import { join } from 'node:path';
import { notice } from '../../harness/agent/interruption/actions.ts';
import {
  act,
  configure,
  fault,
  file,
  killServer,
  monitor,
  probe,
  transition,
  vip,
  type Step,
} from '../../harness/agent/scenario.ts';
import { pair } from '../../harness/agent/scenarios/golden.ts';
import { parted } from '../../harness/agent/scenarios/parted.ts';
import { dataFolder, type Side } from '../../harness/agent/side.ts';

export type Scene = {
  readonly name: string;
  readonly parameters: Readonly<Record<string, string>>;
  readonly before: readonly Step[];
  /** The argument of the agent, and the node on which it is called. */
  readonly action: string;
  readonly node: string;
  readonly env?: Readonly<Record<string, string>>;
  /** Exit code without a hostile shape. */
  readonly exit: number;
  /** Called instead of the agent. */
  readonly program?: (side: Side) => readonly string[];
  /** Milliseconds that Pacemaker gives the action. */
  readonly limitMs: number;
  /** The action changes nothing: one server serves many calls. */
  readonly looksOnly?: true;
  /** The action has nothing to attack, which a test proves. */
  readonly touchesNoPath?: true;
};

/** The servers write their logs where a Debian server does not, and the agent looks for their last words. */
const logging = { logfile: '@node/pg.log' };
const two = (more: Readonly<Record<string, string>> = {}) => pair('async', { ...logging, ...more });

const first: readonly Step[] = [act('start', 'n1'), act('promote', 'n1'), vip('n1'), monitor('n1')];
const both: readonly Step[] = [...first, act('start', 'n2'), monitor('n2')];
const atProbe = { OCF_RESKEY_CRM_meta_interval: '0' };

function giveLog(side: Side): Promise<void> {
  const { uid, gid } = side.rig.owner;
  return Promise.resolve(chownSync(join(dataFolder(side, 'n1'), 'log'), uid, gid));
}

const quick = { limitMs: 8000 } as const;

/** The server is stopped: a call needs no start of a server before it. */
const stopped: readonly Scene[] = [
  {
    ...quick,
    name: 'meta-data',
    parameters: two(),
    before: both,
    action: 'meta-data',
    node: 'n1',
    exit: 0,
    touchesNoPath: true,
  },
  {
    ...quick,
    name: 'methods',
    parameters: two(),
    before: both,
    action: 'methods',
    node: 'n1',
    exit: 0,
    touchesNoPath: true,
  },
  {
    ...quick,
    name: 'validate-all, thoroughly',
    parameters: two(),
    before: both,
    action: 'validate-all',
    node: 'n1',
    env: { OCF_CHECK_LEVEL: '10' },
    exit: 0,
    looksOnly: true,
  },
  {
    ...quick,
    name: 'stop after a crash',
    parameters: two(),
    before: [...first, killServer('n1')],
    action: 'stop',
    node: 'n1',
    exit: 0,
  },
  {
    ...quick,
    name: 'demote after a crash',
    parameters: two(),
    before: [...first, killServer('n1')],
    action: 'demote',
    node: 'n1',
    exit: 0,
  },
  {
    ...quick,
    name: 'probe of a crashed server',
    parameters: two(),
    before: [...first, killServer('n1')],
    action: 'monitor',
    node: 'n1',
    env: atProbe,
    exit: 7,
  },
];

/** The servers run, also after the call. */
const running: readonly Scene[] = [
  {
    ...quick,
    name: 'monitor of a primary',
    parameters: two(),
    before: both,
    action: 'monitor',
    node: 'n1',
    exit: 8,
    looksOnly: true,
  },
  {
    ...quick,
    name: 'monitor of a standby',
    parameters: two(),
    before: both,
    action: 'monitor',
    node: 'n2',
    exit: 0,
    looksOnly: true,
  },
  {
    ...quick,
    name: 'status',
    parameters: two(),
    before: both,
    action: 'status',
    node: 'n1',
    exit: 0,
    looksOnly: true,
  },
  {
    ...quick,
    name: 'notification before a promotion',
    parameters: pair('sync', logging),
    before: [...transition('start', 'n1'), ...transition('start', 'n2'), monitor('n1'), monitor('n2')],
    action: 'notify',
    node: 'n1',
    // The launcher passes this notification to the agent only in mode sync with three nodes or more.
    env: { ...notice('pre', 'promote', { promote: 'n1' }), OCF_RESKEY_node_list: 'n1 n2 n3' },
    exit: 0,
  },
  {
    ...quick,
    name: 'notification after the promotion of the other node',
    parameters: two(),
    before: [...transition('start', 'n2'), monitor('n2'), ...first],
    action: 'notify',
    node: 'n2',
    env: notice('post', 'promote', { promote: 'n1' }),
    exit: 0,
  },
  {
    ...quick,
    name: 'notification that a standby has started, in mode sync',
    parameters: pair('sync', logging),
    before: [...both, monitor('n1')],
    action: 'notify',
    node: 'n1',
    env: notice('post', 'start', { start: 'n2', master: 'n1' }),
    exit: 0,
  },
  {
    ...quick,
    name: 'notification that a primary was demoted',
    parameters: two(),
    before: both,
    action: 'notify',
    node: 'n2',
    env: notice('post', 'demote', { demote: 'n1', master: 'n1' }),
    exit: 0,
  },
];

/** The call starts or stops a server. */
const changing: readonly Scene[] = [
  {
    ...quick,
    name: 'stop of a primary',
    parameters: two(),
    before: both,
    action: 'stop',
    node: 'n1',
    exit: 0,
  },
  {
    ...quick,
    name: 'demote of a primary, in mode sync',
    parameters: pair('sync', logging),
    before: [...both, monitor('n1')],
    action: 'demote',
    node: 'n1',
    exit: 0,
  },
  {
    ...quick,
    name: 'promote',
    parameters: two({ replication_slot_name: 'slot' }),
    before: [act('start', 'n1')],
    action: 'promote',
    node: 'n1',
    exit: 0,
  },
  {
    ...quick,
    name: 'start in mode sync',
    parameters: pair('sync', logging),
    before: [probe('n1')],
    action: 'start',
    node: 'n1',
    exit: 0,
  },
  {
    ...quick,
    name: 'start without replication',
    parameters: logging,
    before: [],
    action: 'start',
    node: 'n1',
    exit: 0,
  },
  {
    ...quick,
    name: 'start after the operating system went down',
    parameters: two(),
    before: [...first, killServer('n1')],
    action: 'start',
    node: 'n1',
    exit: 1,
  },
  {
    ...quick,
    name: 'start of a standby',
    parameters: two(),
    before: first,
    action: 'start',
    node: 'n2',
    exit: 0,
  },
];

/** The last words of the server's own log are part of why it does not start. */
const dying: Scene = {
  ...quick,
  name: 'start of a server that dies',
  parameters: logging,
  before: [
    configure('n1', "shared_preload_libraries = 'no_such_library'"),
    configure('n1', 'logging_collector = on'),
    file('n1', 'data/log/postgresql.log', 'FATAL:  could not access file "no_such_library"\n'),
    fault('the log is the server’s', (side) => giveLog(side)),
  ],
  action: 'start',
  node: 'n1',
  exit: 1,
};

const rejoining = (way: 'rewind' | 'clone'): Scene => ({
  ...quick,
  limitMs: 30_000,
  name: `start of a diverged former primary: ${way}`,
  parameters: two({ rejoin: way, config: '@node/postgresql.conf' }),
  before: parted,
  action: 'start',
  node: 'n1',
  exit: 0,
});

/** Of the agent. */
export const scenes: readonly Scene[] = [
  ...stopped,
  ...running,
  ...changing,
  dying,
  rejoining('rewind'),
  rejoining('clone'),
];
