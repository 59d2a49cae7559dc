// Goals for a new machine that replaces a lost node (--replace). The machine gets its base backup first, so it is never
// a cluster member without data. The node is not removed from the cluster and added again: that would change the
// quorum, and delete the node's permanent attributes.
import { buildGoalCall, parseCallAnswer } from '../../../lib/host/node-calls/call.ts';
import { findPrimary } from '../../cluster/health-goals.ts';
import type { RegionContext } from '../../context.ts';
import { listLoginRepairs } from '../../database/role-changes.ts';
import { systemctlCommand } from '../../engine/requirements.ts';
import { readClusterFileCall, removeCibCall, writeClusterFileCall } from '../cluster-files.ts';
import { getHostFacts } from '../../look/facts.ts';
import type { Command, Goal } from '../../engine/goal.ts';
import { isRegionCluster, listAuthenticationCommands } from '../../cluster/goals.ts';
import { quorumDeviceUnit } from '../../cluster/corosync/quorum-device-goals.ts';
import { listBaseBackupCommands } from '../../database/standby-goals.ts';

export function buildReplacementClonedGoal(context: RegionContext, name: string): Goal {
  return {
    id: 'replacement/cloned',
    title: `${name} has a base backup of the primary`,
    lacks: (facts) =>
      getHostFacts(facts, name).data.state === 'ours' ? [] : [`${name}: no base backup in ${context.layout.data}`],
    commands: (facts) => {
      const primary = context.spec.nodes.find((node) => node.name === findPrimary(context, facts));
      return primary === undefined
        ? []
        : [...listLoginRepairs(context, facts), ...listBaseBackupCommands(context, name, primary)];
    },
  };
}

type ClusterFile = readonly [path: string, owner: string, mode: string];

const authkeyFiles: readonly ClusterFile[] = [
  ['/etc/corosync/authkey', 'root:root', '0400'],
  ['/etc/pacemaker/authkey', 'hacluster:haclient', '0400'],
];
/**
 * The files of the quorum device's client certificate. All nodes of a cluster share one certificate:
 * corosync-qdevice-net-certutil(8).
 */
const quorumDeviceFiles = ['cert9.db', 'key4.db', 'pkcs11.txt', 'pwdfile.txt'].map((name): ClusterFile => [
  `/etc/corosync/qdevice/net/nssdb/${name}`,
  'root:root',
  '0600',
]);
const corosyncConf: ClusterFile = ['/etc/corosync/corosync.conf', 'root:root', '0644'];

export function removeCibCommand(on: string): Command {
  return { on, summary: 'remove an earlier CIB', ...buildGoalCall(removeCibCall, {}) };
}

export function copyClusterFileCommand(
  [path, owner, mode]: ClusterFile,
  { from, to }: Readonly<Record<'from' | 'to', string>>,
): Command {
  const write = (content: string) => buildGoalCall(writeClusterFileCall, { path, owner, mode, content });
  return {
    on: to,
    summary: `copy ${path} from ${from}`,
    run: write('').run,
    inputFrom: {
      on: from,
      ...buildGoalCall(readClusterFileCall, { path }),
      toInput: (result) => write(parseCallAnswer(readClusterFileCall, result)).input,
    },
  };
}

/**
 * The goal that the new machine has the cluster's keys and corosync.conf. Bootstrap checks this goal only by
 * corosync.conf, so the file is copied last. After an interruption, the next run repeats all commands.
 */
export function buildReplacementJoinedGoal(context: RegionContext, name: string): Goal {
  const { spec, layout } = context;
  const machine = spec.nodes.filter((node) => node.name === name);
  const copyFile = (file: ClusterFile): Command => copyClusterFileCommand(file, { from: layout.first.name, to: name });
  const quorumDeviceCommands: readonly Command[] = [
    ...quorumDeviceFiles.map(copyFile),
    systemctlCommand(name, 'enable', quorumDeviceUnit),
  ];
  return {
    id: 'replacement/joined',
    title: `${name} has the configuration and the keys of the cluster "${spec.region}"`,
    lacks: (facts) =>
      isRegionCluster(context, getHostFacts(facts, name).corosync) ? [] : [`${name}: no cluster "${spec.region}"`],
    commands: (facts) => [
      removeCibCommand(name),
      // The pcs token of the lost machine is invalid for the new machine. `pcs host auth` also sends the tokens of all
      // hosts to the new machine.
      ...listAuthenticationCommands(context, layout.first.name, machine, name),
      ...authkeyFiles.map(copyFile),
      ...(getHostFacts(facts, layout.first.name).corosync?.device === undefined ? [] : quorumDeviceCommands),
      copyFile(corosyncConf),
    ],
  };
}
