// Reports what keeps an agent from promoting its server or from logging in. A monitor records that in the attribute
// `obstacle`, as `KIND: cause`, and a failed start in its exit reason. Pure.
import { quoted } from '../../../lib/host/processes/shell.ts';
import { getOwn } from '../../../lib/own-property.ts';
import {
  getAttribute,
  type FailoverObjection,
  type NodeView,
  type View,
} from '../../../lib/pacemaker/cib/region-view.ts';
import type { LockoutCause } from '../../../lib/postgres/client/lockout.ts';
import { quoteIdentifier } from '../../../lib/postgres/sql/quoting.ts';
import { readAgentParameters } from '../../facts/agent-parameters.ts';
import { parseExitReason } from '../../facts/exit-reason.ts';
import { act, type Problem } from '../finding.ts';
import type { Region } from '../region.ts';

/** `role` and `database` are quoted for SQL. `reload`: the command that reloads the server without a session. */
type Login = Readonly<Record<'node' | 'role' | 'database' | 'reload', string>>;

const remedies: Readonly<Record<LockoutCause, (login: Login) => string>> = {
  'pg_hba.conf': ({ node, role, reload }) =>
    `cfha apply REGION.yaml; or admit ${role} again in pg_hba.conf and pg_ident.conf of ${node}, and run there: ${reload}`,
  password: ({ node, role }) =>
    `put the present password of ${role} into the agent's passfile on ${node}. If it has expired, on the primary: alter role ${role} valid until 'infinity'`,
  role: ({ role }) =>
    `on the primary, as another superuser: alter role ${role} login; create the role if it is missing`,
  database: ({ role, database }) =>
    `on the primary, in another database: alter database ${database} allow_connections true; grant connect on database ${database} to ${role}; create the database if it is missing`,
  privilege: ({ role }) => `on the primary, grant ${role} the privilege that the message names`,
  settings: ({ node, role }) =>
    `undo the setting or the login trigger that the message names, for ${role}, its database or the server on ${node}. PGOPTIONS='-c session_preload_libraries= -c local_preload_libraries=' lets a superuser log in without libraries`,
  socket: ({ node }) => `cfha restart ${node}: only a start creates the socket file`,
};

export function findLockouts({ view }: Region): readonly Problem[] {
  return view.nodes.flatMap((node) => findLockout(view, node) ?? []);
}

/** Returns the problem of a node whose agent gets no session; undefined for any other node. */
export function findLockout(view: View, node: NodeView): Problem | undefined {
  const found = node.online ? describeLockout(view, node) : undefined;
  if (found === undefined) return undefined;
  const [answer, effect] =
    node.role === 'Promoted'
      ? (['unsure', 'cannot check its standbys'] as const)
      : (['no', 'cannot be promoted'] as const);
  const todo = node.role === undefined ? `${found.todo}; then cfha cleanup ${node.name}` : found.todo;
  return {
    code: 'AGENT_LOCKED_OUT',
    node: node.name,
    answer,
    says: `${node.name} ${effect}: ${found.says}`,
    todo: act(todo),
  };
}

/** Returns the cause in the form of the attribute `obstacle`. */
function readRecord(view: View, node: NodeView): string | undefined {
  if (node.role !== undefined) return getAttribute(view, node, 'obstacle');
  if (node.failures === 0 || node.reason === undefined) return undefined;
  const { code, words } = parseExitReason(node.reason);
  return code === 'AGENT_LOCKED_OUT' ? `LOGIN_REFUSED: ${words}` : undefined;
}

function describeLockout(view: View, node: NodeView): FailoverObjection | undefined {
  const record = readRecord(view, node) ?? '';
  if (record.startsWith('FULL: '))
    return {
      says: 'the agent cannot log in, because all connections are in use',
      todo: `end sessions on ${node.name}, or raise max_connections or the connection limit of ${describeLogin(view, node).role} or its database`,
    };
  const [, says = '', cause] = /^LOGIN_REFUSED: ([^(]*\(([^)]*)\).*)$/.exec(record) ?? [];
  const remedy = Object.entries(remedies).find(([name]) => name === cause)?.[1];
  return remedy && { says, todo: remedy(describeLogin(view, node)) };
}

function describeLogin(view: View, { name }: NodeView): Login {
  const { monitor_user: user, pgdba, pgdb, pgctl, pgdata } = readAgentParameters(view);
  return {
    node: name,
    role: quoteIdentifier(user === '' ? pgdba : user),
    database: quoteIdentifier(/^template[01]$/.test(pgdb) ? 'postgres' : pgdb),
    reload: `runuser --pty -u ${pgdba} -- ${quoted(pgctl)} reload -D ${quoted(pgdata)}`,
  };
}

const obstacleRemedies: Readonly<Record<string, (node: string) => string>> = {
  REPLAY_PAUSED: (node) => `on ${node}: select pg_wal_replay_resume()`,
  LIMITS_BELOW: (node) =>
    `cfha standby ${node}, then cfha unstandby ${node}: it then starts with the primary's settings. Do not resume replay: that stops the server`,
  SETTING_OUTRANKS: (node) =>
    `remove the setting there; or restart with cfha standby ${node}, then cfha unstandby ${node}: the agent's start overrides it`,
};

/**
 * Returns why the standby cannot be promoted, and the remedy; undefined if it can, or if the node is not a running
 * standby.
 */
export function readPromotionObstacle(view: View, node: NodeView): Problem | undefined {
  return node.role === 'Unpromoted' ? (findLockout(view, node) ?? readReplayObstacle(view, node)) : undefined;
}

function readReplayObstacle(view: View, node: NodeView): Problem | undefined {
  const [, code = '', why = ''] = /^([A-Z_]+): ([^]*)$/.exec(getAttribute(view, node, 'obstacle') ?? '') ?? [];
  if (code === '') return undefined;
  const todo = getOwn(obstacleRemedies, code) ?? ((name: string) => `cfha explain --on ${name}`);
  return {
    code: 'STANDBY_HINDERED',
    node: node.name,
    answer: 'no',
    says: `${node.name}: ${why}`,
    todo: act(todo(node.name)),
  };
}
