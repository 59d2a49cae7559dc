// Goals for a new machine that replaces a lost node (--replace). The machine gets its base backup first, so it is never
// a cluster member without data. The node is not removed from the cluster and added again: that would change the
// quorum, and delete the node's permanent attributes.
import * as pcs from '../../../lib/pacemaker/pcs.ts';
import type { RegionContext } from '../../context.ts';
import { getHostFacts } from '../../look/facts.ts';
import type { Command, Goal } from '../goal.ts';
import { isRegionCluster, listHaclusterLoginCommands } from './cluster.ts';
import { quorumDeviceUnit } from './corosync/quorum-device.ts';
import { listLoginRepairs } from './data/replication-login.ts';
import { listBaseBackupCommands } from './data/standby-data.ts';
import { findPrimary } from './region.ts';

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

// A cluster that was built by hand may have no authkey files. If a file is missing, the script prints nothing, and the
// new machine gets no such file.
const printFileScript = '[ ! -e "$1" ] || base64 -- "$1"';
const receiveFileScript = `text=$(cat); [ -n "$text" ] || exit 0
mkdir -p -- "\${1%/*}"; umask 077; rm -f -- "$1.cfha-new"
printf '%s\\n' "$text" | base64 -d >"$1.cfha-new"
chown -h -- "$2" "$1.cfha-new"; chmod -- "$3" "$1.cfha-new"; sync -- "$1.cfha-new"; mv -fT -- "$1.cfha-new" "$1"`;

// When a node joins, Pacemaker uses the CIB with the higher version. The new machine's CIB from the distribution's
// default cluster is removed, so that it cannot replace the region's CIB.
const removeCibScript =
  'systemctl stop pacemaker corosync; runuser -u hacluster -- find /var/lib/pacemaker/cib -maxdepth 1 -type f -delete';

export function removeCibCommand(on: string): Command {
  return { on, summary: 'remove an earlier CIB', run: ['env', '-C', '/', 'sh', '-euc', removeCibScript] };
}

export function copyClusterFileCommand(
  file: ClusterFile,
  { from, to }: Readonly<Record<'from' | 'to', string>>,
): Command {
  return {
    on: to,
    summary: `copy ${file[0]} from ${from}`,
    run: ['sh', '-euc', receiveFileScript, 'receive', ...file],
    inputFrom: { on: from, run: ['sh', '-euc', printFileScript, 'print', file[0]] },
  };
}

/**
 * The goal that the new machine has the cluster's keys and corosync.conf. Bootstrap checks this goal only by
 * corosync.conf, so the file is copied last. After an interruption, the next run repeats all commands.
 */
export function buildReplacementJoinedGoal(context: RegionContext, name: string): Goal {
  const { spec, layout } = context;
  const copyFile = (file: ClusterFile): Command => copyClusterFileCommand(file, { from: layout.first.name, to: name });
  const quorumDeviceCommands: readonly Command[] = [
    ...quorumDeviceFiles.map(copyFile),
    { on: name, summary: `enable ${quorumDeviceUnit}`, run: ['systemctl', 'enable', quorumDeviceUnit] },
  ];
  return {
    id: 'replacement/joined',
    title: `${name} has the configuration and the keys of the cluster "${spec.region}"`,
    lacks: (facts) =>
      isRegionCluster(context, getHostFacts(facts, name).corosync) ? [] : [`${name}: no cluster "${spec.region}"`],
    commands: (facts) => [
      removeCibCommand(name),
      ...listHaclusterLoginCommands(context, name),
      // The pcs token of the lost machine is invalid for the new machine. `pcs host auth` also sends the tokens of all
      // hosts to the new machine.
      {
        on: layout.first.name,
        summary: `authenticate ${name}`,
        run: pcs.hostAuthArgv(spec.nodes.filter((node) => node.name === name)),
        input: `${context.hacluster}\n`,
      },
      ...authkeyFiles.map(copyFile),
      ...(getHostFacts(facts, layout.first.name).corosync?.device === undefined ? [] : quorumDeviceCommands),
      copyFile(corosyncConf),
    ],
  };
}
