// Builds the call of a fence agent as Pacemaker's fencer does (make_args in lib/fencing). So a test asks for the
// machine that a fencing would switch. https://github.com/ClusterLabs/fence-agents/blob/main/doc/FenceAgentAPI.md
import { quoted } from '../../host/processes/shell.ts';
import { getOwn } from '../../own-property.ts';
import { isEarlierVersion } from '../dialect.ts';
import { findHostArgument, getAgentName, type Device } from './device.ts';

export type AgentCall = {
  readonly device: Device;
  readonly action: 'on' | 'off' | 'status' | 'monitor' | 'list';
  /** The name of the target in Pacemaker. */
  readonly node?: string;
  /** The target's machine, or one of its plugs. */
  readonly plug?: string;
};

/** The exit code of the action `status` for a machine that is off. */
export const powerOffExitCode = 2;

/** What the CIB has instead of a value that cibsecret has moved to a file on each node. */
export const hiddenValue = 'lrm://';

export const hiddenOptionsFolder = '/var/lib/pacemaker/lrm/secrets';

export const locateHiddenOption = (id: string, name: string): string => `${hiddenOptionsFolder}/${id}/${name}`;

/** Returns the options that cibsecret hides, each with the file whose first line is its value. */
export function listHiddenOptions({ id, attributes }: Device): readonly { name: string; path: string }[] {
  return Object.entries(attributes)
    .filter(([, value]) => value === hiddenValue)
    .map(([name]) => ({ name, path: locateHiddenOption(id, name) }));
}

const fencerOptionPattern = /^(pcmk_.*|action|provides|stonith-timeout)$/;

/** Returns what the agent reads from standard input, without the hidden options. */
export function formatAgentInput(call: AgentCall): string {
  const { device, node, plug } = call;
  const argument = findHostArgument(device);
  const own = Object.entries(device.attributes).filter(([name]) => !fencerOptionPattern.test(name));
  const options = new Map([['action', selectAction(call)], ['nodename', node], ...own]);
  if (argument !== undefined && plug !== undefined) options.set(argument, plug);
  // To an agent, `plug` and `port` are one option, whose last value counts. Pacemaker sends `plug` after `port`.
  return [...options]
    .toSorted(([a], [b]) => Number(a === 'plug') - Number(b === 'plug'))
    .flatMap(([name, value]) => (value === undefined || value === hiddenValue ? [] : [`${name}=${value}\n`]))
    .join('');
}

const standardActionPattern =
  /\b(on|off|reboot|enable|disable|diag|status|monitor|list|metadata|meta-data|manpage|validate-all)\b/i;

/**
 * Applies `pcmk_ACTION_action`. A query never becomes another standard action, which would switch the machine or not
 * ask for it.
 */
function selectAction({ device, action }: AgentCall): string {
  const usual = action === 'off' ? selectOffAction(device) : action;
  const replacement = getOwn(device.attributes, `pcmk_${action}_action`) ?? usual;
  return ['on', 'off'].includes(action) || !standardActionPattern.test(replacement) ? replacement : action;
}

/** Before Pacemaker 3.0, a device's option `action` replaces the action `off`. */
function selectOffAction({ attributes: { action = '' }, pacemaker = '2' }: Device): string {
  return isEarlierVersion(pacemaker, [3]) && !['', 'reboot'].includes(action) ? action : 'off';
}

/**
 * Returns a shell command that makes the call on a node, and has the agent's exit code. No process gets an option as an
 * argument. Hidden options never leave the node: the command reads them there, and drops each line of output that
 * repeats one.
 */
export function formatAgentCommand(call: AgentCall, seconds: number): string {
  const input = `printf %s ${quoted(formatAgentInput(call))}`;
  const agent = `timeout ${seconds} ${quoted(getAgentName(call.device))}`;
  const hidden = listHiddenOptions(call.device);
  if (hidden.length === 0) return `${input} | ${agent}`;
  const reads = hidden.map(({ name, path }) => `printf %s= ${quoted(name)} && head -n 1 ${quoted(path)} && echo`);
  return `(
input=$(${[input, ...reads].join(' && ')}) || exit 1
output=$(printf '%s\\n' "$input" | ${agent} 2>&1); code=$?
printf '%s\\n' "$output" | grep -vF ${hidden.map(({ path }) => `-f ${quoted(path)}`).join(' ')}
exit $code
)`;
}
