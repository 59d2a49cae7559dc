// Builds the launcher: the bash script that Pacemaker calls as the resource agent, and that starts the agent's
// executable. docs/decisions/0011 has measurements of the agent's start-up time.
import { exitCodes } from './exit-codes.ts';
import { watcherReplyTimeoutSeconds, locateMonitorChannel, watcherDirectory } from './watcher.ts';
import { agentAlias, formatAgentName, ownAgent } from './agent-names.ts';

/**
 * The environment variable by which the launcher script passes a running CIB query to the agent. The value has the file
 * descriptor of the query's output, and the pid of cibadmin.
 */
export const prefetchVariableName = 'CFPGSQL_ASKED';

/**
 * The part of the script that exits at once if the agent would ignore the notification (see `selectNotifyQueries`).
 * This shortens a failover, because Pacemaker waits for most of these notifications. If Pacemaker has not passed the
 * node's name, the script cannot decide, and starts the agent.
 */
const notificationFilter = `has_this_node() { [[ " $* " == *" $OCF_RESKEY_CRM_meta_on_node "* ]]; }
has_three_nodes() { [[ $OCF_RESKEY_node_list =~ ([^[:space:]]+[[:space:]]+){2}[^[:space:]] ]]; }
case $1/\${OCF_RESKEY_CRM_meta_on_node:+$OCF_RESKEY_CRM_meta_notify_type-$OCF_RESKEY_CRM_meta_notify_operation} in
  notify/pre-start | notify/pre-stop | notify/pre-demote) exit 0 ;;
  # Only the primary records its standbys.
  notify/post-start | notify/post-stop)
    has_this_node "$OCF_RESKEY_CRM_meta_notify_master_uname" "$OCF_RESKEY_CRM_meta_notify_promoted_uname" || exit 0 ;;
  # With election=published, three or more nodes hold an election. Otherwise only the other nodes publish their positions.
  notify/post-demote)
    if [[ $OCF_RESKEY_election == published ]]; then has_three_nodes; else ! has_this_node "$OCF_RESKEY_CRM_meta_notify_demote_uname"; fi || exit 0 ;;
  # Two nodes with election=published delete their positions without this notification.
  notify/post-promote) [[ $OCF_RESKEY_election != published ]] || has_three_nodes || exit 0 ;;
  # Only a synchronous region of three or more nodes compares those positions.
  notify/pre-promote) { [[ $OCF_RESKEY_rep_mode == sync ]] && has_three_nodes; } || exit 0 ;;
esac`;

/**
 * The launcher asks the service cfha-watcher (watcher.ts) for a monitor's result only if the monitor's timeout is at
 * least this long. If the watcher does not reply, the agent starts late, but must still end before Pacemaker's timeout.
 * The agent's safety margin is a tenth of the timeout, at most 3 s (`calculateTimeoutMarginMs`). With this minimum,
 * that margin is at least twice the wait for the watcher.
 */
const minTimeoutForWatcherMs = 20_000 * watcherReplyTimeoutSeconds;

/**
 * Returns the script that is installed under the agent's second name, ocf:cfha:pgsql. The script runs the launcher by
 * `exec`, so the agent's processes have the same name and path under both names. The script sets the OCF provider and
 * type itself, so that the metadata show the second name even if the caller is not Pacemaker.
 */
export function buildAliasScript(launcher: string): string {
  return `#!/bin/bash
# The resource agent ${formatAgentName(agentAlias)} is ${formatAgentName(ownAgent)}.
OCF_RESOURCE_PROVIDER=${agentAlias.provider} OCF_RESOURCE_TYPE=${agentAlias.type} exec ${launcher} "$@"
`;
}

/**
 * Returns the bash script that is installed as the resource agent. The script runs the executable by `exec`, under the
 * name cfpgsql. For a recurring monitor the script first asks the service cfha-watcher for the result, if that service
 * runs. Without a result from the watcher, and for the actions of a failover, the script starts the query of this
 * node's CIB (cibadmin(8)). The query runs while the executable loads, and so adds no time: loading takes about twice
 * as long. A symbolic link named cfpgsql to the executable also works as the agent, but is slower than this script.
 */
export function buildLauncherScript(executable: string, directory = watcherDirectory): string {
  const { requests, replies, program, hold } = locateMonitorChannel(directory, '${OCF_RESOURCE_INSTANCE%%:*}');
  // shellcheck disable=SC2154 -- Pacemaker sets the variables OCF_RESKEY_*
  return `#!/bin/bash
# The resource agent ocf:custom:cfpgsql is ${executable}, called by this name.
${notificationFilter}
# Exits if the watcher reports a healthy server for which the agent has nothing to do. Returns in all other cases.
ask_watcher() {
  local ticket=$$-$RANDOM answered code
  # An unread request shows that the watcher hangs. More requests would fill the pipe, and block this script.
  read -r -t 0 -u 3 && return
  echo "$ticket" >&3
  while read -r -t ${watcherReplyTimeoutSeconds} -u 4 answered code; do
    [[ $answered == "$ticket" ]] || continue
    [[ $code == ${exitCodes.success.code} || $code == ${exitCodes.promoted.code} ]] && exit "$code"
    return
  done
}
become_agent() {
  # A few large pages of memory are faster than thousands of small ones.
  export GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=8388608
  exec -a "\${0%/*}/cfpgsql" ${executable} "$@"
}
become_agent_with_cib() {
  # cibadmin reads the CIB while the executable starts. cibadmin gets none of the resource's parameters, which may include a password.
  exec {asked}< <(unset "\${!OCF_RESKEY_@}"; LC_ALL=C exec cibadmin --query 2>/dev/null)
  export ${prefetchVariableName}="$asked $!"
  become_agent "$@"
}
${buildStorageHold(hold)}
if [[ $1 == monitor && \${OCF_RESKEY_CRM_meta_interval:-0} != 0 && $OCF_RESKEY_rep_mode == *sync ]]; then
  storage_hangs && report_unchanged_role
  # Only a watcher of this executable has the rules of this agent.
  if [[ "${program}" -ef ${executable} ]] && [ "\${OCF_RESKEY_CRM_meta_timeout:-0}" -ge ${minTimeoutForWatcherMs} ] 2>/dev/null; then
    ask_watcher 2>/dev/null 3<>"${requests}" 4<>"${replies}"
  fi
  [[ -e "${hold}" ]] && supervise_monitor "$@"
  become_agent_with_cib "$@"
fi
# Clients wait for these actions.
[[ $1 =~ ^(promote|demote|stop|notify)$ && $OCF_RESKEY_rep_mode == *sync ]] && become_agent_with_cib "$@"
become_agent "$@"
`;
}

/**
 * Returns the functions that keep a hang of the storage from failing a monitor, while the storage guard handles that
 * hang (`shouldHoldMonitor`). The agent cannot do this, because it may hang at its first look at the data directory.
 */
function buildStorageHold(hold: string): string {
  return `storage_hangs() {
  local until now
  read -r until 2>/dev/null <"${hold}" && IFS=. read -r now _ </proc/uptime && [ "$now" -lt "$until" ]
}
report_unchanged_role() {
  case $OCF_RESKEY_CRM_meta_role in Promoted | Master) exit ${exitCodes.promoted.code} ;; *) exit ${exitCodes.success.code} ;; esac
}
# Exits with the agent's code, unless the storage starts to hang meanwhile. The agent may be killed between any two of its steps.
supervise_monitor() {
  local agent code part
  exec 3< <(become_agent_with_cib "$@" >&2 & echo "$!"; wait "$!" 2>/dev/null; echo "$?")
  read -r -u 3 agent
  until read -r -t 1 -u 3 part; do
    (($? > 128)) || exit "\${code:-${exitCodes.generic.code}}"
    code+=$part
    storage_hangs && { kill -KILL "$agent"; report_unchanged_role; }
  done
  exit "$code$part"
}`;
}
