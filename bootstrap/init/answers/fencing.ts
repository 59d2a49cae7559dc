// Builds the key `fencing` of a new region file, in the form that the shape of its fence agent needs.
import { findClearTextLogin } from '../../../lib/pacemaker/fencing/clear-text.ts';
import { findShape } from '../../../lib/pacemaker/fencing/power/shape.ts';

/**
 * `machines`: each node with its machine, its outlet or the address of its board. `NAME@ADDRESS` names the device too.
 */
export type FenceAnswers = Readonly<{
  agent: string;
  options: Readonly<Record<string, string>>;
  machines: readonly (readonly [node: string, machine: string])[];
}>;

type Connection = Readonly<{ node: string; ip: string | undefined; machine: string }>;

/** The answer that stands for `fencing.watchdog` without any device. */
export const watchdogAnswer = 'watchdog';

/** Seconds. A board or an outlet can need longer than the default delay to switch off. */
const hardwareDelay = 15;

const findAddress = ({ options }: FenceAnswers): string | undefined => options['ip'] ?? options['ipaddr'];

function listConnections(answers: FenceAnswers): readonly Connection[] {
  return answers.machines.map(([node, text]) => {
    if (findShape(answers) === 'board') return { node, ip: text, machine: text };
    const [, machine = text, ip] = (findAddress(answers) === undefined ? /^(.+)@([^@]+)$/.exec(text) : null) ?? [];
    return { node, ip, machine };
  });
}

/** Such agents log in with a key, or with the identity of the machine. */
const needsPassword = ({ agent, options }: FenceAnswers): boolean =>
  !/^fence_(aws|gce)$/.test(agent) &&
  !['identity_file', 'msi', 'community'].some((name) => Object.hasOwn(options, name));

/** SNMP 3 needs a user and keys that only the administrator knows, so bootstrap asks for that choice. */
function addEncryption({ agent, options }: FenceAnswers): FenceAnswers['options'] {
  const login = findClearTextLogin({ agent, attributes: options });
  return login === undefined || login.option === 'snmp_version' ? options : { ...options, [login.option]: login.safe };
}

export function buildFencing(answers: FenceAnswers): object {
  const { agent } = answers;
  if (agent === watchdogAnswer) return { watchdog: {} };
  const options = addEncryption(answers);
  const shape = findShape(answers);
  const { ip: _ip, ipaddr: _ipaddr, ...others } = options;
  const login = needsPassword(answers) ? { password: { file: 'fencing.password' } } : {};
  const groups = Map.groupBy(listConnections(answers), ({ ip }) => ip);
  const devices = [...groups].map(([ip, own]) => ({
    agent,
    options: ip === undefined ? options : { ip, ...others },
    ...login,
    ...(shape === 'board'
      ? { nodes: own.map(({ node }) => node) }
      : { hosts: Object.fromEntries(own.map(({ node, machine }) => [node, machine])) }),
  }));
  const delay = shape === 'machines' ? {} : { delay: hardwareDelay };
  if (devices.length === 1 && shape !== 'board' && needsPassword(answers)) return { ...devices[0], ...delay };
  const stem = agent.replace('fence_', '');
  return { devices: devices.map((device, n) => ({ name: `${stem}-${n + 1}`, ...device })), ...delay };
}

/** Returns what `buildFencing` would drop, and what would leave a node without a device. */
export function findFenceAnswerProblems(answers: FenceAnswers): readonly string[] {
  const connections = listConnections(answers);
  if (answers.agent === watchdogAnswer && connections.length + Object.keys(answers.options).length > 0)
    return ['a watchdog has no options and no machines: leave out --fence-options and --machines'];
  const repeated = connections.filter((one, n) =>
    connections.slice(0, n).some((other) => other.node === one.node && contradicts(one, other, answers)),
  );
  return [...repeated.map(({ node }) => `${node} has two values`), ...findAddressProblems(answers, connections)];
}

/** Only a server with several power supplies has several devices. */
function contradicts(one: Connection, other: Connection, answers: FenceAnswers): boolean {
  return one.ip === other.ip ? one.machine !== other.machine : findShape(answers) !== 'outlets';
}

function findAddressProblems(answers: FenceAnswers, connections: readonly Connection[]): readonly string[] {
  const { agent } = answers;
  const shape = findShape(answers);
  const address = findAddress(answers);
  if (shape === 'board')
    return address === undefined || connections.some(({ ip }) => ip === address)
      ? []
      : [
          `${agent} needs a board for each node: leave ip out of its options, and give the boards' addresses as the machines`,
        ];
  const needsAddress = shape === 'outlets' || /^fence_(virsh|vbox|vmware\w*|pve|rhevm)$/.test(agent);
  return needsAddress && address === undefined && connections.some(({ ip }) => ip === undefined)
    ? [`${agent} needs the option ip, or an address with each machine: NODE=MACHINE@ADDRESS`]
    : [];
}
