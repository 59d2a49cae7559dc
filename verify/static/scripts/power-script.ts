// The part of a node's script that asks each fence device for the power state of each node.
import { formatCommandLine } from '../../../lib/host/processes/shell.ts';
import { formatAgentCommand, powerOffExitCode } from '../../../lib/pacemaker/fencing/agent-call.ts';
import { getAgentName, listPowerQueries } from '../../../lib/pacemaker/fencing/device.ts';
import type { FenceSetup } from '../../../lib/pacemaker/fencing/setup.ts';

const querySeconds = 60;

// report_power CODE NODE AGENT PLUG
const reportFunction = `
report_power() {
  case $1 in
  0) said=yes ;;
  ${powerOffExitCode}) said="the device reports $4 as off" ;;
  *) said="$3 exited with code $1 for $4: $(printf '%s\\n' "$said" | grep -v -e '^$' -e "Please use '-h'" | tail -n 1)" ;;
  esac
  printf 'fence %s %s\\n' "$2" "$said"
}
`;

export function formatPowerQueries({ devices, nodes }: FenceSetup): string {
  const queries = listPowerQueries(devices, nodes).map(
    (query) => `said=$( ${formatAgentCommand({ ...query, action: 'status' }, querySeconds)} 2>&1)
report_power $? ${formatCommandLine([query.node, getAgentName(query.device), query.plug])}\n`,
  );
  return reportFunction + queries.join('');
}

/** Returns how long the queries take if every device hangs. */
export function calculatePowerQuerySeconds({ devices, nodes }: FenceSetup): number {
  return querySeconds * listPowerQueries(devices, nodes).length;
}
