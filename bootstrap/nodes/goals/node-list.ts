// Changes node_list and clone-max without a restart of PostgreSQL. Pacemaker restarts an instance whose last start or
// probe had other parameters. So, in a pause of some seconds, each instance is probed again with the new list.
// docs/decisions/0050
import { formatAssignments, formatCommandLine } from '../../../lib/host/processes/shell.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { endPauseArgv, formatCibTime, pauseArgv } from '../../../lib/pacemaker/cib/pause.ts';
import { isSameNode } from '../../../lib/pacemaker/node-name.ts';
import { findClusterFacts, type Facts } from '../../look/facts.ts';
import type { Goal } from '../../plan/goal.ts';
import type { RegionSpec } from '../../../region/file/schema.ts';
import { findPromotedNode, includesNode, isChanging } from '../change.ts';
import { lackUnless, uninterruptedArgv, type StepContext } from './step.ts';

export const pauseOwner = 'cfha bootstrap';

/** The script replaces these times by those of its node's clock. */
const placeholders = { since: 0, until: 1000 };

// The script renews the pause while it runs. If its node dies, the pause ends within a minute. clone-max changes last,
// so a value that differs from the length of node_list shows that probes may be missing.
const relistScript = `has() {
  cibadmin --query --xpath="$1" >/dev/null 2>&1 && return
  [ $? = 105 ] || { echo 'Pacemaker does not answer' >&2; exit 1; }
  return 1
}
lacks() { ! has "$1"; }
format_time() { date -u -d "@$1" '+%F %TZ'; }
since=$(date +%s) renewed=0
renew_pause() {
  now=$(date +%s)
  [ "$now" -ge $((renewed + 15)) ] || return 0
  renewed=$now
  times="s/${formatCibTime(placeholders.since)}/$(format_time "$since")/; s/${formatCibTime(placeholders.until)}/$(format_time $((now + 60)))/"
  cibadmin --modify --allow-create --scope=crm_config "$(printf %s "$pause" | sed "$times")"
}
await() {
  seconds=$1 what=$2; shift 2
  limit=$(($(date +%s) + seconds))
  while renew_pause || exit; ! "$@"; do
    [ "$(date +%s)" -lt "$limit" ] || { echo "waited $seconds s for $what" >&2; exit 1; }
    sleep 0.3
  done
}
option='//cluster_property_set[not(rule)]/nvpair[@name="maintenance-mode"]'
foreign='//cluster_property_set[nvpair[@name="cfha-pause-by"][@value!="${pauseOwner}"]]//date_expression'
if has "\${option}[contains(' true on yes y 1 ', concat(' ', @value, ' '))] | \${foreign}[translate(@end, '-: Z', '') > $(date -u +%Y%m%d%H%M%S)]"; then
  echo 'the cluster is in maintenance mode: end it first (cfha resume)' >&2; exit 1
fi
lacks "$option" || cibadmin --delete-all --force --xpath="$option"
end_pause() { ${formatCommandLine(endPauseArgv)}; }
trap end_pause EXIT
online='//node_state[@join="member"][@in_ccm!="false"][@in_ccm!="0"]'
operations="lrm//lrm_resource[@id='$resource']/lrm_rsc_op"
# The history keeps a monitor that a stop or a change of the role has ended.
running="@interval!='0' and not(contains(@id, '_last_failure_')) and not(../*[@interval='0']/@call-id > @call-id)"
await 90 'the monitors to end' lacks "$online/\${operations}[(@interval='0' and @op-status='-1') or ($running)]"
crm_resource --resource="$resource" --set-parameter=node_list --parameter-value="$list"
for node; do
  state="\${online}[@uname='$node']"
  has "$state" || continue
  last=$(cibadmin --query --xpath="$state/$operations" | sed -n 's/.* call-id="\\([0-9]*\\)".*/\\1/p' | sort -n | tail -n 1)
  crm_resource --refresh --resource="$resource" --node="$node" || lacks "$state"
  await 300 "the probe on $node" lacks "\${state}[not(\${operations}[@call-id > \${last:-0}][@op-status!='-1'])]"
done
crm_resource --resource="$clone" --meta --force --set-parameter=clone-max --parameter-value="$count"`;

export function readNodeList({ cluster }: RegionSpec, facts: Facts): string[] {
  const resource = getOwn(findClusterFacts(facts)?.configuration.resources, cluster.resources.postgresql);
  return (resource?.attributes['node_list'] ?? '').split(/\s+/).filter(Boolean);
}

/** The primary comes last, as in `cfha migrate`. Pacemaker does not probe a node that joins or leaves. */
function listNodesToProbe(facts: Facts, list: readonly string[]): string[] {
  const cluster = findClusterFacts(facts);
  const primary = findPromotedNode(cluster);
  return Object.values(cluster?.status.nodes ?? {})
    .map(({ name }) => name)
    .filter((name) => includesNode(list, name) && !isChanging(cluster, name))
    .toSorted((a, b) => Number(a === primary) - Number(b === primary));
}

export function buildNodeListGoal({ node, on, all: { spec } }: StepContext, isListed: boolean): Goal {
  const { postgresql: resource, clone } = spec.cluster.resources;
  const rank = (name: string): number => spec.nodes.findIndex((one) => isSameNode(one.name, name));
  return {
    id: 'node-list',
    title: `the agent ${isListed ? 'counts' : 'no longer counts'} ${node} among the nodes`,
    withinSeconds: 30,
    effects: () => ['Pacemaker pauses for some seconds, which would delay a failover; no server restarts'],
    lacks: (facts) => {
      const list = readNodeList(spec, facts);
      const count = getOwn(findClusterFacts(facts)?.configuration.clones, clone)?.meta['clone-max'] ?? 'not set';
      return lackUnless(
        includesNode(list, node) === isListed && count === String(list.length),
        `node_list is "${list.join(' ')}", and clone-max is ${count}`,
      );
    },
    commands: (facts) => {
      const others = readNodeList(spec, facts).filter((name) => !isSameNode(name, node));
      if (others.length === 0) return [];
      const list = (isListed ? [...others, node] : others).toSorted((a, b) => rank(a) - rank(b));
      const pause = pauseArgv({ ...placeholders, by: pauseOwner, why: 'the list of nodes changes' }).at(-1) ?? '';
      const script =
        formatAssignments({ resource, clone, pause, list: list.join(' '), count: String(list.length) }) + relistScript;
      const run = uninterruptedArgv('sh', '-euc', script, 'node-list', ...listNodesToProbe(facts, others));
      return [{ on, summary: 'change node_list and clone-max, and probe each server again', run }];
    },
  };
}
