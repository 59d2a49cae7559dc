// Checks of replication, the WAL archive, certificates and disks. These checks need facts from the running nodes.
import { certificateWarningDays } from '../../../status/judge/servers/own-server.ts';
import { calculateLowMark } from '../../../status/facts/topics/disks.ts';
import { lagLimits } from '../../../lib/postgres/lag-limits.ts';
import { formatSize } from '../../../lib/units/size.ts';
import { isArchiveConfigured } from '../archive-settings.ts';
import { standbyLimitNames } from '../../../lib/postgres/settings/standby-limits.ts';
import type { ConnectionTest, NodeFacts, RegionCheck, ServerFacts } from '../facts.ts';
import {
  createUnknownVerdict,
  failIfProblems,
  createInapplicableVerdict,
  type CheckVerdict,
} from '../../../status/judge/configuration/check.ts';
import { describeStatusFindings } from './conditions.ts';
import { listNodesWithServer } from './each-server.ts';
import { isReplayOnTime, readNodeRole } from '../../../lib/pacemaker/standbys.ts';
import { findNode } from '../../../lib/pacemaker/cib/region-view.ts';

function judgeConnectionTests(
  nodes: readonly NodeFacts[],
  of: (node: NodeFacts) => readonly ConnectionTest[],
): CheckVerdict {
  const all = nodes.flatMap((node) => of(node).map((one) => ({ from: node.node, ...one })));
  if (all.length === 0) return createUnknownVerdict('no connection was tested');
  const bad = all.filter(({ ok }) => !ok);
  return failIfProblems(
    bad.map(({ from, to, says }) => `${from} → ${to}: ${says}`),
    ...all.map(({ from, to }) => `${from} → ${to}`),
  );
}

/**
 * Returns the standby's settings that are lower than the primary’s, as text. PostgreSQL pauses replay if one of these
 * settings is lower.
 */
function describeLowerSettings({ settings }: ServerFacts, nodes: readonly NodeFacts[]): string {
  const primary = listNodesWithServer(nodes).find(({ server }) => !server.standby)?.server.settings;
  const below = standbyLimitNames.filter((name) => Number(settings[name]) < Number(primary?.[name]));
  return below
    .map((name) => `, and ${name} is ${settings[name] ?? ''}, but the primary has ${primary?.[name] ?? ''}`)
    .join('');
}

export const replicationChecks: readonly RegionCheck[] = [
  {
    code: 'PORTS_OPEN',
    severity: 'critical',
    asks: 'nodes',
    says: 'every node reaches PostgreSQL’s port on every other node, as it must after a failover',
    source: 'C.3 of the CloudForms reference architecture: check the firewalls of both systems',
    judge: ({ nodes }) => judgeConnectionTests(nodes, ({ ports }) => ports),
    remedy: 'open PostgreSQL’s port (TCP) in the firewall of the unreachable node',
  },
  {
    code: 'REPLICATION_LOGIN',
    severity: 'critical',
    asks: 'nodes',
    says: 'every node can log in for replication on every other node, with its own password',
    source: 'fault 51 in docs/internals/faults.md; the incident GitLab production#1865',
    // A delayed reader learns a new password late, and no node ever streams from it.
    judge: ({ nodes, cib: { view } }) =>
      judgeConnectionTests(nodes, ({ logins }) =>
        logins.filter(({ to }) => readNodeRole(view, findNode(view, to)) !== 'delayed reader'),
      ),
    remedy:
      'run cfha apply REGION, which repairs the passfile that primary_conninfo_opt names, and the other node’s pg_hba.conf',
  },
  {
    code: 'REPLAY',
    severity: 'critical',
    asks: 'nodes',
    says: 'every standby replays the WAL that it receives',
    source: 'cloudnative-pg#10419: a standby replayed nothing while the status was green',
    judge: ({ nodes, cib: { view } }) => {
      const standbys = listNodesWithServer(nodes).filter(({ server }) => server.standby);
      if (standbys.length === 0) return createUnknownVerdict('no standby answers');
      const due = standbys.filter(
        ({ node, server }) => server.replayPaused || !isReplayOnTime(view, findNode(view, node)),
      );
      const bad = due.flatMap(({ node, server }) => [
        ...(server.replayPaused ? [`${node}: replay is paused${describeLowerSettings(server, nodes)}`] : []),
        ...((server.behindBytes ?? 0) > lagLimits.checkCritical
          ? [`${node}: ${formatSize(server.behindBytes ?? 0)} of WAL are not replayed yet`]
          : []),
        ...(server.streaming ? [] : [`${node}: the WAL receiver is not streaming`]),
      ]);
      return failIfProblems(
        [...bad, ...describeStatusFindings(nodes, 'REPLAY_SLOW')],
        ...standbys.map(({ node, server }) => `${node}: ${String(server.behindBytes ?? 0)} bytes to replay`),
      );
    },
    remedy:
      'if an administrator paused replay: select pg_wal_replay_resume(). If a setting is lower than the primary’s: cfha restart NODE; in that case pg_wal_replay_resume() would stop the server',
  },
  {
    code: 'ARCHIVE_WORKS',
    severity: 'critical',
    asks: 'nodes',
    says: 'the primary archives its WAL',
    source: 'PostgreSQL manual, pg_stat_archiver; C.1 of the CloudForms reference architecture',
    judge: ({ nodes }) => {
      const primary = listNodesWithServer(nodes).find(({ server }) => !server.standby);
      if (primary === undefined) return createUnknownVerdict('the primary does not answer');
      const { settings, archiver } = primary.server;
      if (!isArchiveConfigured(settings)) return createInapplicableVerdict('no archive is configured');
      const stalled =
        typeof archiver.stalledSeconds === 'number'
          ? [`${primary.node}: a WAL file has waited ${String(archiver.stalledSeconds)} s to be archived`]
          : [];
      return failIfProblems(
        archiver.failing
          ? [`${primary.node}: the last attempt to archive WAL failed (${String(archiver.failed)} failures)`]
          : stalled,
        archiver.last === '' ? 'no segment was archived yet' : `last: ${archiver.last}`,
      );
    },
    remedy: 'read PostgreSQL’s log to find out why archive_command or archive_library failed',
  },
  {
    code: 'ARCHIVE_READABLE',
    severity: 'critical',
    asks: 'nodes',
    says: 'every standby can restore the last archived WAL segment with its restore_command',
    source: 'C.1 and C.4 of the CloudForms reference architecture; fault 45 in docs/internals/faults.md',
    judge: ({ nodes }) => {
      const all = nodes.flatMap(({ node, restored }) => (restored === undefined ? [] : [{ node, ...restored }]));
      if (all.length === 0) return createInapplicableVerdict('no archive is configured, or the archive is still empty');
      return failIfProblems(
        all.filter(({ ok }) => !ok).map(({ node, says }) => `${node}: ${says}`),
        ...all.map(({ node, to }) => `${node}: ${to}`),
      );
    },
    remedy: 'use one archive that all nodes reach (NFS, a backup server), not a local directory on each node',
  },
  {
    code: 'CERTIFICATES',
    severity: 'warning',
    asks: 'nodes',
    says: `no certificate of PostgreSQL or pcsd expires within ${certificateWarningDays} days`,
    source: 'fault 52 in docs/internals/faults.md; the bug report patroni#2272',
    judge: ({ nodes }) => {
      const all = nodes.flatMap(({ node, certificates }) => certificates.map((one) => ({ node, ...one })));
      const ending = all.flatMap(({ node, file, days }) =>
        days < certificateWarningDays ? `${node}: ${file} expires in ${days} days` : [],
      );
      // Only the status follows the chain to the CA.
      const bad = [...ending, ...describeStatusFindings(nodes, 'CERTIFICATE_EXPIRES')];
      if (all.length + bad.length === 0) return createInapplicableVerdict('no certificate was found');
      return failIfProblems(bad, ...all.map(({ node, file, days }) => `${node}: ${file}: ${String(days)} days`));
    },
    remedy: 'install a new certificate and reload PostgreSQL; for pcsd: pcs pcsd certkey',
  },
  {
    code: 'DISKS',
    severity: 'warning',
    asks: 'nodes',
    says: 'the data disk and the WAL disk each have at least 10 % free space, and at least max_wal_size; cfha status finds no disk short of space or inodes',
    source: 'fault 38 in docs/internals/faults.md',
    judge: ({ nodes }) => {
      const all = nodes.flatMap(({ node, disks, server }) => {
        const maxWalBytes = Number(server?.settings['max_wal_size'] ?? 0) * 1024 * 1024;
        return disks.map(({ what, freeBytes, bytes }) => ({
          isShort: freeBytes < calculateLowMark(bytes) || freeBytes < maxWalBytes,
          says: `${node}: the ${what} disk has ${formatSize(freeBytes)} free`,
        }));
      });
      // Only the status knows the inodes, the tablespaces and the disks of the cluster.
      const reported = describeStatusFindings(nodes, 'DISK_FULL', 'DISK_NEARLY_FULL');
      const bad = [...all.filter(({ isShort }) => isShort).map(({ says }) => says), ...reported];
      const unread = nodes.find(({ disks }) => disks.length < 2);
      if (bad.length === 0 && unread !== undefined)
        return createUnknownVerdict(`${unread.node}: df has not measured both disks`);
      return failIfProblems(bad, ...all.map(({ says }) => says));
    },
    remedy: 'enlarge the disk, or find what fills it, such as WAL that a slot or a failing archive retains',
  },
  {
    code: 'DRIFT',
    severity: 'warning',
    asks: 'region',
    says: 'the region does not differ from its region file',
    source: 'cfha bootstrap --plan',
    judge: ({ drift }) =>
      drift === undefined
        ? createUnknownVerdict('no region file was given, or the region could not be compared')
        : failIfProblems(drift, 'no drift'),
    remedy: 'run cfha apply REGION --plan, then without --plan; or change the region file',
  },
];
