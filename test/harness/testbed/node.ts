// Power of one node, and the way into it.
import { openSync, closeSync, existsSync, readFileSync, rmSync, statSync } from 'node:fs';
import { becomesTrue } from '../waiting.ts';
import { mustBeUp, uuidOf, vmName } from './definition.ts';
import { openLoopMounts, thawAndClose } from './disks/loop-mounts.ts';
import { createGroups, groupsOf, isOccupied, killGroup, removeGroups } from './host/cgroups.ts';
import {
  addressOf,
  hardwareAddress,
  ipv6Of,
  ipv6PrefixLength,
  nodeFiles,
  prefixLength,
  sharedPath,
  type Layout,
} from './layout.ts';
import { commandOnMachine, isMachine } from './machine/access.ts';
import { unplug } from './network.ts';
import { run, start, type Command } from './processes.ts';
import { Refusal } from './refusal.ts';

export const rootPath = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

export function isOn(layout: Layout, node: string): boolean {
  return isOccupied(layout, node);
}

/** Presses the power button of a node whose disk is mounted; it boots in the background, after the firmware's time. */
export async function powerOn(layout: Layout, node: string, firmwareSeconds = 0): Promise<void> {
  if (isOn(layout, node)) return;
  const files = nodeFiles(layout, node);
  const env = {
    PATH: rootPath,
    NODE: node,
    UUID: uuidOf(vmName(mustBeUp(layout), node)),
    ROOT: files.root,
    CUT: files.cut,
    SWITCH: layout.netns('switch'),
    NETNS: layout.netns(node),
    MAC: hardwareAddress(node),
    ADDRESS: `${addressOf(node)}/${prefixLength}`,
    ADDRESS6: `${ipv6Of(addressOf(node))}/${ipv6PrefixLength}`,
    FIRMWARE: String(firmwareSeconds),
    GROUPS_OF_NODE: createGroups(layout, node).join(' '),
    MONITOR: files.monitor,
    SHARED_FOLDER: layout.sharedFolder,
    SHARED_PATH: sharedPath,
    SHARED_DISK: layout.sharedDisk,
    MACHINE: files.machine,
    SOCKET: files.socket,
    KEY: layout.key,
    KNOWN_HOSTS: layout.knownHosts,
  };
  const supervisor = isMachine(layout, node) ? 'machine/supervise-machine.sh' : 'supervise-node.sh';
  const console = openSync(files.console, 'w');
  const lead = start(
    { file: `${import.meta.dirname}/${supervisor}`, args: [] },
    { detached: true, env, cwd: '/', stdio: ['ignore', console, console] },
  );
  closeSync(console);
  lead.unref();
  await becomesTrue(() => isOn(layout, node) || lead.exitCode !== null, { seconds: 10, everyMs: 5 });
}

/** Pulls the plug: no shutdown, no farewell on the network; the disk stays as it is. */
export async function powerOff(layout: Layout, node: string): Promise<void> {
  await unplug(layout, node);
  const init = initOf(layout, node);
  const disks = init === undefined ? [] : openLoopMounts(init);
  await killGroup(layout, node, () => thawAndClose(disks));
  await unplug(layout, node); // the node may have been plugging in at that moment
  await removeGroups(layout, node);
  await removeTraces(layout, node);
}

/** What systemd-nspawn leaves in /run when it is killed. */
async function removeTraces(layout: Layout, node: string): Promise<void> {
  const { root } = nodeFiles(layout, node);
  // The systemd-nspawn of Debian 13 refuses to start while this mount exists.
  const sockets = `/run/systemd/nspawn/unix-export/${layout.netns(node)}`;
  if (existsSync(sockets)) await run({ file: 'umount', args: [sockets] });
  rmSync(sockets, { recursive: true, force: true });
  rmSync(`/run/systemd/nspawn/propagate/${layout.netns(node)}`, { recursive: true, force: true });
  if (!existsSync(root)) return;
  const { dev, ino } = statSync(root);
  rmSync(`/run/systemd/nspawn/locks/inode-${dev}:${ino}`, { force: true });
}

// pcsd that has just started may never see the SIGTERM, and systemd would wait for it 90 s; only /run is written to
const orderlyPowerOff = `
for unit in pcsd pcsd-ruby; do
  mkdir -p /run/systemd/system/$unit.service.d
  printf '[Service]\\nTimeoutStopSec=5\\n' >/run/systemd/system/$unit.service.d/testbed.conf
done
systemctl daemon-reload
systemctl poweroff
`;

/** Asks the node to shut down in order; pulls the plug if it has not in time. */
export async function shutDown(layout: Layout, node: string, seconds: number): Promise<void> {
  const command = findCommand(layout, node, ['sh', '-c', orderlyPowerOff]);
  if (command !== undefined) await run(command, { timeoutMs: seconds * 1000 });
  await becomesTrue(() => !isOn(layout, node), { seconds, everyMs: 100 });
  await powerOff(layout, node);
}

/** Waits until the node has booted and answers to ssh. */
export async function waitUntilUp(layout: Layout, node: string): Promise<void> {
  const seconds = isMachine(layout, node) ? 900 : 300; // a host with other work boots slowly
  const up = await becomesTrue(
    async () => !isOn(layout, node) || ((await hasBooted(layout, node)) && (await answersSsh(layout, node))),
    { seconds, everyMs: 200 },
  );
  if (up && isOn(layout, node)) return;
  const what = up ? 'went off while it booted' : `is not up after ${seconds} s`;
  throw new Refusal(
    `${node} ${what}; its console: ${nodeFiles(layout, node).console}; again: scripts/testbed power cycle ${node} --name ${layout.name}`,
  );
}

async function hasBooted(layout: Layout, node: string): Promise<boolean> {
  // Each question takes the time of an emulated processor, so a machine is asked once.
  const [wait, timeoutMs] = isMachine(layout, node) ? [['--wait'], 300_000] : [[], 5000];
  const command = findCommand(layout, node, ['systemctl', 'is-system-running', ...wait]);
  if (command === undefined) return false;
  const { stdout } = await run(command, { timeoutMs });
  return ['running', 'degraded'].includes(stdout.trim());
}

/** Asked from the node's own namespace, so that a node whose network is cut, or has IPv6 alone, can be up. */
async function answersSsh(layout: Layout, node: string): Promise<boolean> {
  if (isMachine(layout, node)) return true; // `hasBooted` has asked through ssh
  const ask = `exec 3<>/dev/tcp/127.0.0.1/22 && read -r -t 2 line <&3 && [[ $line == SSH-* ]]`;
  const args = [`--net=/run/netns/${layout.netns(node)}`, 'bash', '--norc', '-c', ask];
  return (await run({ file: 'nsenter', args }, { timeoutMs: 3000 })).code === 0;
}

/** The host's pid of the node's init; undefined before systemd has become it. */
export function initOf(layout: Layout, node: string): number | undefined {
  const payload = `${groupsOf(layout, node)[0]}/payload`;
  const lists = [`${payload}/init.scope/cgroup.procs`, `${payload}/cgroup.procs`].filter((path) => existsSync(path));
  const pids = lists.flatMap((path) => readFileSync(path, 'utf8').split('\n').filter(Boolean).map(Number));
  return pids.find(isNodesSystemd);
}

function isNodesSystemd(pid: number): boolean {
  try {
    // before nspawn has changed roots and executed systemd, its child must not be entered: it sees the host's files
    return /^Name:\tsystemd$[^]*^NSpid:\t\d+\t1$/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'));
  } catch {
    return false; // ended meanwhile
  }
}

/** Returns undefined if the node cannot run a command yet, or is off. */
function findCommand(layout: Layout, node: string, argv: readonly string[]): Command | undefined {
  const terminal = process.env['TERM'] ?? 'dumb';
  const env = [
    `PATH=${rootPath}`,
    'HOME=/root',
    'USER=root',
    'LOGNAME=root',
    'SHELL=/bin/bash',
    'LANG=C.UTF-8',
    `TERM=${terminal}`,
  ];
  const clean = ['env', '-i', '-C', '/root', ...env, ...argv];
  if (isMachine(layout, node)) return isOn(layout, node) ? commandOnMachine(layout, node, clean) : undefined;
  const init = initOf(layout, node);
  if (init === undefined) return undefined;
  const args = ['--target', String(init), '--mount', '--uts', '--ipc', '--net', '--pid', '--cgroup', '--'];
  return { file: 'nsenter', args: [...args, ...clean] };
}

/** The command that runs `argv` on the node, as root, with a clean environment. */
export function commandOnNode(layout: Layout, node: string, argv: readonly string[]): Command {
  const command = findCommand(layout, node, argv);
  if (command !== undefined) return command;
  throw new Refusal(`${node} is off: scripts/testbed power on ${node} --name ${layout.name}`, 255);
}

/**
 * The command that runs `argv` on this machine's files, but on the testbed's network and with its ssh keys and names.
 */
export function commandOfAdmin(layout: Layout, argv: readonly string[]): Command {
  const dress =
    'mkdir -p -m 700 /root/.ssh && mount --bind "$1" /root/.ssh && mount --bind "$2" /etc/hosts && shift 2 && exec "$@"';
  const env = [
    `PATH=${process.env['PATH'] ?? rootPath}`,
    'HOME=/root',
    'USER=root',
    'LOGNAME=root',
    'LANG=C.UTF-8',
    `TERM=${process.env['TERM'] ?? 'dumb'}`,
  ];
  const inside = [
    'unshare',
    '--mount',
    '--propagation',
    'slave',
    'env',
    '-i',
    ...env,
    'sh',
    '-c',
    dress,
    'sh',
    layout.sshDir,
    layout.adminHosts,
  ];
  return { file: 'nsenter', args: [`--net=/run/netns/${layout.netns('admin')}`, ...inside, ...argv] };
}
