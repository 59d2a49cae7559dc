// The questions of `cfha init`, and the region file that is built from the answers.
import { findShape, type Shape } from '../../../lib/pacemaker/fencing/power/shape.ts';
import { buildFencing, watchdogAnswer, type FenceAnswers } from './fencing.ts';

/**
 * A question of `cfha init`. A flag on the command line can replace the typed answer. Blanks or commas separate several
 * values.
 */
export type Question = {
  readonly flag: string;
  readonly asks: string;
  readonly example: string;
  /** The answer that is used if nothing is typed. */
  readonly usual?: string;
  /** Whether the answer has several values, so that the flag may be repeated. */
  readonly isList?: boolean;
};

export const questions = {
  region: { flag: 'region', asks: 'Name of the region', example: 'dc1', usual: 'dc1' },
  nodes: { flag: 'nodes', isList: true, asks: 'Nodes, as host name=address', example: 'db1=10.77.0.11 db2=10.77.0.12' },
  vip: { flag: 'vip', asks: 'Virtual IP and network prefix', example: '10.77.0.100/24' },
  agent: {
    flag: 'fence-agent',
    asks: 'Fence agent, or watchdog for nodes without a fence device',
    example: 'fence_vmware_soap',
    usual: 'fence_vmware_soap',
  },
  options: {
    flag: 'fence-options',
    isList: true,
    asks: 'Options of the fence agent, without password',
    example: 'ip=10.77.0.1 username=cfha ssl=1',
  },
  machines: {
    flag: 'machines',
    isList: true,
    asks: 'Each node’s machine, outlet or board in the fence device',
    example: 'db1=vm-17 db2=vm-18',
  },
  database: { flag: 'database', asks: 'Name of the database', example: 'app', usual: 'app' },
  owner: { flag: 'owner', asks: 'Owner of the database', example: 'app', usual: 'app' },
  clients: { flag: 'clients', isList: true, asks: 'Client networks', example: '10.77.0.0/24' },
} as const satisfies Record<string, Question>;

export type Answers = Readonly<Record<keyof typeof questions, string>>;

/** What `--preset manageiq` proposes instead. */
export const manageiqAnswers: Partial<Answers> = { database: 'vmdb_production', owner: 'cloudforms' };

type Wordings = Readonly<Partial<Record<keyof Answers, Partial<Question>>>>;

const wordingsByShape: Readonly<Record<Shape, Wordings>> = {
  machines: { machines: { asks: 'Names of the nodes’ machines in the fence device' } },
  board: {
    options: { asks: 'Options of the fence agent, without address and password', example: 'username=cfha' },
    machines: { asks: 'Addresses of the nodes’ management boards', example: 'db1=10.1.1.1 db2=10.1.1.2' },
  },
  outlets: {
    options: { asks: 'Options of the fence agent, without address and password', example: 'username=cfha' },
    machines: {
      asks: 'Outlet and strip of each power supply',
      example: 'db1=1@10.1.1.3 db1=1@10.1.1.4 db2=2@10.1.1.3 db2=2@10.1.1.4',
    },
  },
};

const wordingsByAgent: ReadonlyMap<string, Wordings> = new Map([
  ['fence_ipmilan', { options: { example: 'username=cfha lanplus=1' } }],
  [
    'fence_virsh',
    {
      options: { example: 'username=root identity_file=/root/.ssh/fencing' },
      machines: { asks: 'Guest and hypervisor of each node', example: 'db1=db1-guest@kvm1 db2=db2-guest@kvm2' },
    },
  ],
]);

/** Returns a question in the words that fit the fence agent. */
export function wordQuestion(name: keyof Answers, agent = ''): Question {
  return { ...questions[name], ...wordingsByShape[findShape({ agent })][name], ...wordingsByAgent.get(agent)?.[name] };
}

/** Returns false for a question that the earlier answers have made needless. */
export const isAsked = (name: keyof Answers, { agent }: Partial<Answers>): boolean =>
  agent !== watchdogAnswer || (name !== 'options' && name !== 'machines');

/** Two nodes that fence by their watchdogs need a third vote. */
export const needsQuorumDevice = ({ agent, nodes }: Answers): boolean =>
  agent === watchdogAnswer && parsePairs(nodes).length === 2;

export const splitWords = (text: string): string[] => text.split(/[\s,]+/).filter((word) => word !== '');
/** Parses `db1=vm-17 db2="DB 2"`. A value with blanks or commas needs quotes. */
export const parsePairs = (text: string): [string, string][] =>
  [...text.matchAll(/([^\s,=]+)=?(?:(["'])(.*?)\2(?![^\s,])|([^\s,]*))/g)].map(
    ([, name = '', , inQuotes, plain = '']) => [name, inQuotes ?? plain],
  );

export function parseFenceAnswers({ agent, options, machines }: Answers): FenceAnswers {
  return { agent, options: Object.fromEntries(parsePairs(options)), machines: parsePairs(machines) };
}

export function buildRegionFile(answers: Answers) {
  const [address = '', prefix = ''] = answers.vip.split(/\/(.*)/);
  const ownerFile = answers.owner === 'fencing' ? 'owner.password' : `${answers.owner}.password`;
  return {
    region: answers.region,
    nodes: parsePairs(answers.nodes).map(([name, at]) => ({ name, address: at })),
    packages: 'install',
    vip: { address, prefix: /^\s*\d+$/.test(prefix) ? Number(prefix) : prefix },
    fencing: buildFencing(parseFenceAnswers(answers)),
    postgres: {
      replication: { user: 'replicator', password: { file: 'replicator.password' } },
      database: { name: answers.database, owner: answers.owner, password: { file: ownerFile } },
      clients: splitWords(answers.clients),
    },
  };
}

/** The example of each question. Together they make a valid region file. */
export const exampleAnswers = Object.fromEntries(
  Object.entries(questions).map(([name, { example }]) => [name, example]),
) as Answers;
