// The notes that `cfha migrate` prints before it replaces ClusterLabs' pgsql agent by cfpgsql, the resource agent of
// cfha.
import { formatBox } from '../../lib/host/text-box.ts';
import type { ResourceState } from '../../lib/pacemaker/cib/migration.ts';
import { parameterTypes } from '../../meta/parameter-types.ts';
import { classifyAgent, findGoAloneStep } from './steps.ts';

/**
 * Returns the text that is printed before cfpgsql replaces the pgsql agent. The text is empty if the resource will
 * behave as before, or if its present agent is not the pgsql agent.
 */
export function describeNewBehaviour(running: ResourceState, resource: string): string {
  const { agent, parameters, lacksFencing } = running;
  if (classifyAgent(agent) !== 'pgsql') return '';
  const restartsOnPromote = parameterTypes.boolean.read(parameters['restart_on_promote'] ?? '') === true;
  const waits = parameters['rep_mode'] === 'sync' && parameters['go_alone'] !== 'unproven' && lacksFencing !== true;
  return [
    ...(restartsOnPromote ? [formatRestartOnPromoteNote(resource)] : []),
    ...(findGoAloneStep(running, 'cfpgsql') === undefined ? [] : [unprovenNote]),
    ...(waits ? [describeWaitingCommits()] : []),
  ].join('');
}

const unprovenNote =
  'note: fencing is off, so the resource also gets go_alone=unproven, without which no lost node could be replaced. As with pgsql, a network partition can then lose acknowledged commits\n';

function formatRestartOnPromoteNote(resource: string): string {
  return `note: restart_on_promote=true stays set, so a promotion starts no new timeline. After a partition with writes on both sides, the LSN of the divergence is then unknown. To change it: pcs resource update ${resource} restart_on_promote=false\n`;
}

/**
 * Returns the note that commits wait longer for a lost standby than with the pgsql agent. See
 * docs/decisions/0006-going-alone.md.
 */
function describeWaitingCommits(): string {
  return formatBox('rep_mode=sync: commits wait longer for a lost standby', [
    'When the only synchronous standby is lost, the pgsql agent lets commits continue without it at the next monitor.',
    'cfpgsql continues only when the standby cannot be promoted: its node has confirmed that, was fenced, or was shut down. Until then commits wait, and cfha status names the cause.',
  ]);
}
