// The steps of each procedure in their order: the id, and the text under which cfha 1.0.0 has recorded the step. Both
// are file formats.

export type RecordedSteps = readonly (readonly [id: string, text: string])[];

const updateNode = (node: string): RecordedSteps => [
  [`standby:${node}`, `stop PostgreSQL on ${node}`],
  [`stop-cluster:${node}`, `stop the cluster on ${node}`],
  [`command:${node}`, `run the command on ${node}`],
  [`reboot:${node}`, `reboot ${node}`],
  [`unstandby:${node}`, `start ${node}, and wait until it streams`],
];

export const rolling: RecordedSteps = [
  ...updateNode('db2'),
  ['switchover:db2', 'switch over to db2: clients wait about two seconds'],
  ...updateNode('db1'),
  ['switchover:db1', 'switch over to db1: clients wait about two seconds'],
];

const stop = ['stop-region', 'stop PostgreSQL on all nodes: clients are disconnected'] as const;
const lastCheck = ['last-check', 'prove that no failover has happened meanwhile'] as const;
const swap = ['swap', 'give the data of each node the suffix .cfha-former, and put the new data in place'] as const;
const start = ['start-region', 'start PostgreSQL: clients can connect again'] as const;
const startFromDb1: RecordedSteps = [
  ['record-data', 'record that only db1 has the data'],
  start,
  ['clone:db2', 'clone db2 from db1: until then, no failover is possible'],
];

export const major: RecordedSteps = [
  ['dry-run', 'dry run: upgrade a copy of the data on db2'],
  stop,
  lastCheck,
  ['upgrade', 'upgrade the data of db2'],
  swap,
  ['set-archive-aside', 'move the WAL archive and its backups into its folder before-20261201T101500Z'],
  ['begin-archive', 'begin a new WAL archive'],
  ['record-data', 'record that only db2 has the data'],
  start,
  ['analyze', 'collect the statistics of the planner'],
  ['clone:db1', 'clone db1 from db2: until then, no failover is possible'],
];

export const restore: RecordedSteps = [
  ['restore', 'restore into /pg/15/main.cfha-next on db1'],
  stop,
  lastCheck,
  swap,
  ...startFromDb1,
];

export const accept: RecordedSteps = [
  ['accept', 'give up the way back'],
  ['remove-former:db1', 'remove /pg/15/main.cfha-former on db1'],
  ['remove-former:db2', 'remove /pg/15/main.cfha-former on db2'],
];

const removeNext = ['remove-next', 'remove /pg/15/main.cfha-next'] as const;
const returnFormer = [
  'return-former',
  'put the former data of db1 back; all other data get the suffix .cfha-abandoned-20261201T101500Z',
] as const;

export const earlyRollback: RecordedSteps = [removeNext, start];

export const restoreRollback: RecordedSteps = [stop, returnFormer, ...startFromDb1, removeNext];

export const majorRollback: RecordedSteps = [
  stop,
  returnFormer,
  ['abandon-archive', 'move the new WAL archive into its folder abandoned-20261201T101500Z'],
  ['return-archive', 'put the former WAL archive back'],
  ...startFromDb1,
  removeNext,
];
