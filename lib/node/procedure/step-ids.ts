// The ids under which the finished steps of a procedure are recorded. The ids are a file format: never rename or remove
// one.
import * as z from 'zod';

// Each id has the pattern of the text under which cfha 1.0.0 has recorded that step. The patterns do not follow today's
// texts.
const regionSteps = {
  'dry-run': /^dry run: upgrade a copy of the data on \S+$/,
  restore: /^restore into .+ on \S+$/,
  'stop-region': /^stop PostgreSQL on all nodes: clients are disconnected$/,
  'last-check': /^prove that no failover has happened meanwhile$/,
  upgrade: /^upgrade the data of \S+$/,
  swap: /^give the data of each node the suffix \.cfha-former, and put the new data in place$/,
  'set-archive-aside': /^move the WAL archive and its backups into its folder before-\w+$/,
  'begin-archive': /^begin a new WAL archive$/,
  'record-data': /^record that only \S+ has the data$/,
  'start-region': /^start PostgreSQL: clients can connect again$/,
  analyze: /^collect the statistics of the planner$/,
  'return-former': /^put the former data of \S+ back; all other data get the suffix \.cfha-abandoned-\w+$/,
  'abandon-archive': /^move the new WAL archive into its folder abandoned-\w+$/,
  'return-archive': /^put the former WAL archive back$/,
  'remove-next': /^remove .+\.cfha-next$/,
  accept: /^give up the way back$/,
} as const;

/** The steps that exist once for each node. The group of each pattern is the node. */
const nodeSteps = {
  clone: /^clone (\S+) from \S+: until then, no failover is possible$/,
  'remove-former': /^remove .+\.cfha-former on (\S+)$/,
  standby: /^stop PostgreSQL on (\S+)$/,
  'stop-cluster': /^stop the cluster on (\S+)$/,
  command: /^run the command on (\S+)$/,
  reboot: /^reboot (\S+)$/,
  unstandby: /^start (\S+), and wait until it streams$/,
  switchover: /^switch over to (\S+): clients wait about two seconds$/,
} as const;

/** The steps that cfha 1.0.0 does not have. */
const laterSteps = ['upgrade-stanza', 'point-jobs', 'backup'] as const;

export type StepId = (typeof laterSteps)[number] | keyof typeof regionSteps | `${keyof typeof nodeSteps}:${string}`;

const isStepId = (id: string): boolean =>
  laterSteps.some((name) => name === id) ||
  Object.hasOwn(regionSteps, id) ||
  Object.keys(nodeSteps).some((name) => id.startsWith(`${name}:`));

export const stepIdSchema = z.custom<StepId>((id) => typeof id === 'string' && isStepId(id));

/** Returns the id of the step that cfha 1.0.0 has recorded under this text; undefined for an unknown text. */
export function findStepOfText(text: string): unknown {
  for (const [name, pattern] of Object.entries({ ...regionSteps, ...nodeSteps })) {
    const match = pattern.exec(text);
    if (match !== null) return [name, ...match.slice(1)].join(':');
  }
  return undefined;
}

/** Returns the node that is out of service during a step. */
export const findAbsentNode = (id: StepId): string | undefined =>
  /^(?:clone|standby|stop-cluster|command|reboot|unstandby):(.+)/.exec(id)?.[1];
