// Checks of PostgreSQL's settings: the running values, the files, and differences between the nodes.
import { maskSecretForms } from '../../../lib/host/secrets/forms.ts';
import { readOperationTimeout } from '../../../status/facts/cib-queries.ts';
import type { RegionCheck, ServerFacts } from '../facts.ts';
import { settingsEqualOnAllNodes } from '../setting-names.ts';
import {
  passIfEqual,
  passCheck,
  createUnknownVerdict,
  failIfProblems,
} from '../../../status/judge/configuration/check.ts';
import { parseDurationSeconds } from '../../../lib/pacemaker/cib/values.ts';
import { isOwnAgent } from '../../../meta/agent-names.ts';
import {
  describeReload,
  describeRestart,
  judgeEachServer,
  keepsHigherLimit,
  listNodesWithServer,
  readSetting,
  standbyCitation,
} from './each-server.ts';
import { walRetentionChecks } from './wal-retention.ts';
import { isReplayOnTime } from '../../../lib/pacemaker/standbys.ts';
import { findNode } from '../../../lib/pacemaker/cib/region-view.ts';
import { getReplayDelaySeconds } from '../../../lib/pacemaker/node-roles.ts';

type SettingCondition = (value: string, nodes: number) => boolean;

/**
 * Returns a check of one PostgreSQL setting on every server. The second argument has the setting's name and the test of
 * its value.
 */
function createSettingCheck(
  code: string,
  [name, isRight]: readonly [string, SettingCondition],
  rest: Pick<RegionCheck, 'says' | 'severity' | 'remedy'>,
): RegionCheck {
  return {
    code,
    asks: 'nodes',
    source: standbyCitation,
    ...rest,
    judge: ({ nodes, cib }) =>
      judgeEachServer(
        nodes,
        (server) =>
          isRight(readSetting(server, name), cib.view.nodes.length)
            ? undefined
            : `${name} is ${readSetting(server, name)}`,
        `${name} is right`,
      ),
  };
}

/**
 * The assumed speed of crash recovery: a third of the WAL replay speed that was measured in tests, to allow for slow
 * disks.
 */
const replayBytesPerSecond = 32 * 1024 * 1024;

function estimateRecoverySeconds(server: ServerFacts): number {
  // Recovery replays up to max_wal_size since the last complete checkpoint. The estimate adds half of that for the WAL
  // that was written during the next, unfinished checkpoint.
  return (1.5 * Number(readSetting(server, 'max_wal_size')) * 1024 * 1024) / replayBytesPerSecond;
}

export const settingChecks: readonly RegionCheck[] = [
  createSettingCheck('WAL_LEVEL', ['wal_level', (value) => value === 'replica' || value === 'logical'], {
    severity: 'critical',
    says: 'wal_level is replica or logical, as a standby requires',
    remedy: describeRestart('wal_level = replica'),
  }),
  createSettingCheck('HOT_STANDBY', ['hot_standby', (value) => value === 'on'], {
    severity: 'critical',
    says: 'a standby answers the agent’s queries (hot_standby)',
    remedy: 'set hot_standby = on in the configuration files of every node; then cfha restart NODE',
  }),
  createSettingCheck('FSYNC', ['fsync', (value) => value === 'on'], {
    severity: 'critical',
    says: 'PostgreSQL writes a commit to the disk before it acknowledges it',
    remedy: describeReload('fsync = on'),
  }),
  createSettingCheck('FULL_PAGE_WRITES', ['full_page_writes', (value) => value === 'on'], {
    severity: 'critical',
    says: 'recovery repairs pages that a power failure left half written',
    remedy: describeReload('full_page_writes = on'),
  }),
  createSettingCheck('WAL_SENDERS', ['max_wal_senders', (value, nodes) => Number(value) >= nodes + 1], {
    severity: 'critical',
    says: 'there are enough WAL senders for each other node and a base backup',
    remedy: describeRestart('max_wal_senders = 10'),
  }),
  createSettingCheck('READ_ONLY', ['default_transaction_read_only', (value) => value !== 'on'], {
    severity: 'critical',
    says: 'transactions can write unless a client declares them read-only',
    remedy: describeReload('default_transaction_read_only = off'),
  }),
  createSettingCheck('SYNCHRONOUS_COMMIT', ['synchronous_commit', (value) => value !== 'off' && value !== 'local'], {
    severity: 'critical',
    says: 'a commit waits for the disk, and in synchronous mode for the standby',
    remedy: describeReload('synchronous_commit = on'),
  }),
  {
    code: 'APPLY_DELAY',
    severity: 'critical',
    asks: 'nodes',
    says: 'standbys replay without delay, and readers with their replay_delay',
    source: standbyCitation,
    judge: ({ nodes, cib }) =>
      judgeEachServer(
        nodes,
        (server, { node }) => {
          const found = readSetting(server, 'recovery_min_apply_delay');
          const wantedMs = getReplayDelaySeconds(findNode(cib.view, node)) * 1000;
          return Number(found) === wantedMs ? undefined : `recovery_min_apply_delay is ${found}`;
        },
        'recovery_min_apply_delay is right',
      ),
    remedy: 'remove recovery_min_apply_delay from the configuration files, and reload',
  },
  {
    code: 'REWINDABLE',
    severity: 'warning',
    asks: 'nodes',
    says: 'data checksums or wal_log_hints are on, which pg_rewind needs to rewind a former primary',
    source: standbyCitation,
    judge: ({ nodes }) =>
      judgeEachServer(
        nodes,
        (server) =>
          server.checksums || readSetting(server, 'wal_log_hints') === 'on'
            ? undefined
            : 'neither checksums nor wal_log_hints are on',
        'checksums or wal_log_hints are on',
      ),
    remedy: describeRestart('wal_log_hints = on'),
  },
  ...walRetentionChecks,
  {
    code: 'SETTINGS_ALIKE',
    severity: 'critical',
    asks: 'nodes',
    says: 'settings that matter after a failover are the same on all nodes',
    source: 'PostgreSQL manual, 27.4.3 Administrator’s Overview',
    judge: (facts) => {
      const served = listNodesWithServer(facts.nodes);
      if (served.length < 2) return createUnknownVerdict('fewer than two servers answer');
      const different = settingsEqualOnAllNodes.flatMap((name) => {
        const judged = passIfEqual(
          name,
          served
            .filter((one) => !keepsHigherLimit(facts, one, name))
            .map(({ node, server }) => [node, readSetting(server, name)]),
        );
        return judged.verdict === 'broken' ? [`${name}: ${judged.evidence.map(maskSecretForms).join(', ')}`] : [];
      });
      return failIfProblems(different, `${String(settingsEqualOnAllNodes.length)} settings`);
    },
    remedy: 'write the same postgresql.conf on all nodes; then reload or restart',
  },
  {
    code: 'SETTINGS_OUTRANKED',
    severity: 'warning',
    asks: 'nodes',
    says: 'no configuration file overrides the PostgreSQL settings that the agent writes',
    source: 'docs/decisions/0016',
    judge: ({ nodes }) =>
      judgeEachServer(
        nodes,
        ({ outranking }) => (outranking.length === 0 ? undefined : outranking.join(', ')),
        'no file overrides them',
      ),
    remedy: 'remove the listed line; if the line is in postgresql.auto.conf: alter system reset NAME',
  },
  {
    code: 'SETTINGS_RUNNING',
    severity: 'warning',
    asks: 'nodes',
    says: 'every PostgreSQL server runs with the values of its configuration files',
    source: 'SUSE’s cluster checker Trento checks both the file and the running value',
    judge: (facts) =>
      judgeEachServer(
        facts.nodes,
        ({ pendingRestart, fileErrors }, node) => {
          const pending = pendingRestart.filter((name) => !keepsHigherLimit(facts, node, name));
          const bad = [...(pending.length > 0 ? [`${pending.join(', ')} need a restart`] : []), ...fileErrors];
          return bad.length === 0 ? undefined : bad.join('; ');
        },
        'running and configured values are the same',
      ),
    remedy: 'cfha standby NODE and cfha unstandby NODE, one node after the other',
  },
  {
    code: 'RECOVERY_TIME',
    severity: 'warning',
    asks: 'nodes',
    says: 'the timeout of the start operation does not abort a crash recovery',
    source: 'PostgreSQL manual, max_wal_size; assumed: 32 MB of WAL per second',
    judge: ({ nodes, cib }) => {
      if (isOwnAgent(cib.postgres.agent))
        return judgeEachServer(nodes, () => undefined, 'the agent lets a recovery continue while it advances');
      const start =
        parseDurationSeconds(
          readOperationTimeout(
            cib,
            cib.postgres.operations.find(({ name }) => name === 'start'),
          ),
        ) ?? 0;
      return judgeEachServer(
        nodes,
        (server) => {
          const needed = estimateRecoverySeconds(server);
          return needed <= start
            ? undefined
            : `recovery can take ${needed.toFixed(0)} s with max_wal_size ${readSetting(server, 'max_wal_size')} MB, but the start timeout is ${String(start)} s`;
        },
        `the start timeout is ${String(start)} s`,
      );
    },
    remedy:
      'only the pgsql agent needs this: pcs resource update RESOURCE op start timeout=SECONDS; or lower max_wal_size',
  },
  {
    code: 'SAME_DATA',
    severity: 'critical',
    asks: 'nodes',
    says: 'all servers have the same system identifier and timeline',
    source: 'docs/concepts/safety.md',
    judge: ({ nodes, cib: { view } }) => {
      const all = listNodesWithServer(nodes);
      const isOneSystem = new Set(all.map(({ server }) => server.systemId)).size === 1;
      // A delayed reader reaches a new timeline only after its delay.
      const served = all.filter(({ node }) => !isOneSystem || !isReplayOnTime(view, findNode(view, node)));
      return served.length < 2
        ? createUnknownVerdict('fewer than two servers answer')
        : passIfEqual(
            'system, timeline',
            served.map(({ node, server }) => [node, `${server.systemId}, ${String(server.timeline)}`]),
          );
    },
    remedy: 'cfha rejoin NODE --clone',
  },
  {
    code: 'SERVERS_ANSWER',
    severity: 'critical',
    asks: 'nodes',
    says: 'PostgreSQL answers on every node',
    source: 'cfha status',
    judge: ({ nodes }) => {
      const silent = nodes.filter(({ server }) => server === undefined).map(({ node }) => `${node}: no answer`);
      return silent.length > 0
        ? failIfProblems(silent)
        : passCheck(
            ...listNodesWithServer(nodes).map(
              ({ node, server }) =>
                `${node}: ${server.standby ? 'standby' : 'primary'}, ${(server.databaseBytes / 1e6).toFixed(0)} MB`,
            ),
          );
    },
    remedy: 'run cfha status, and read PostgreSQL’s log',
  },
];
