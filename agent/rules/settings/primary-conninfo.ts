// Builds the connection parameters of a standby to its primary: as text for recovery.conf, and as options for a service
// file.
import { formatNodeSlotName } from '../../../lib/pacemaker/node-name.ts';
import { requireAuthByMethod, firstVersionWithRequireAuth } from '../../../lib/postgres/client/authentication.ts';
import {
  quoteConninfoValue,
  parseConninfo,
  parseConninfoOrEmpty,
  type Conninfo,
} from '../../../lib/postgres/client/conninfo.ts';
import { isReplicated, type AgentCall } from '../../invocation.ts';

/** From this major version on, libpq has target_session_attrs=primary. */
const firstVersionWithPrimaryTarget = 14;

/**
 * Returns the complete value of the setting primary_conninfo: `formatPrimaryConninfo`, plus target_session_attrs if
 * needed.
 */
export function formatReceiverConninfo(call: AgentCall): string {
  return `${formatPrimaryConninfo(call)}${formatTargetSessionAttrs(call)}`;
}

/**
 * Returns the option that makes the WAL receiver connect only to a primary. Empty without demote_to=standby, if libpq
 * lacks the option, or if primary_conninfo_opt sets it. With demote_to=standby, a former primary starts while it still
 * has the virtual IP, and would stream from itself. After the address has moved, the WAL sender of that connection
 * would keep one CPU busy until wal_sender_timeout.
 */
function formatTargetSessionAttrs(call: AgentCall): string {
  const { parameters: p, serverMajor = 0 } = call;
  const isNeeded =
    isReplicated(call) &&
    p.demote_to === 'standby' &&
    !('target_session_attrs' in parseConninfoOrEmpty(p.primary_conninfo_opt));
  return isNeeded && serverMajor >= firstVersionWithPrimaryTarget ? ' target_session_attrs=primary' : '';
}

/**
 * Returns the connection string for the server at master_ip. The options have the order and form in which the pgsql
 * agent writes them.
 */
export function formatPrimaryConninfo(call: AgentCall): string {
  const p = call.parameters;
  const [host, user, name] = [p.master_ip, p.repuser, call.node].map(quoteConninfoValue);
  const fixed = `host=${host} port=${p.pgport} user=${user} application_name=${name}`;
  const passfile = p.passfile === '' ? '' : ` passfile=${quoteConninfoValue(p.passfile)}`;
  return `${fixed} ${p.primary_conninfo_opt}${passfile}${formatRequireAuth(call)}`;
}

/**
 * Returns the option require_auth if libpq supports it, judging by the server's major version. Returns an empty text if
 * an administrator has set the option in primary_conninfo_opt.
 */
function formatRequireAuth({ parameters: p, serverMajor }: AgentCall): string {
  const value = requireAuthByMethod[p.password_auth];
  const isKnown = serverMajor !== undefined && serverMajor >= firstVersionWithRequireAuth;
  if (value === undefined || !isKnown || 'require_auth' in parseConninfoOrEmpty(p.primary_conninfo_opt)) return '';
  return ` require_auth=${value}`;
}

/**
 * Returns the options of a connection to the primary for the agent's own queries. These connections have another
 * application_name, so they do not count as this node's standby.
 */
export function buildPrimaryConnection(call: AgentCall): Conninfo {
  return { connect_timeout: '5', ...parseConninfo(formatPrimaryConninfo(call)), application_name: 'cfpgsql' };
}

/** Returns the name of the replication slot for a node, as the pgsql agent builds it. */
export function buildSlotName(node: string, call: AgentCall): string {
  return formatNodeSlotName(call.parameters.replication_slot_name, node);
}
