// Checks of the replication slots and settings that retain WAL for the standbys.
import { createUnknownVerdict, createInapplicableVerdict } from '../../../status/judge/configuration/check.ts';
import type { RegionCheck } from '../facts.ts';
import { describeReload, judgeEachServer, listNodesWithServer, readSetting } from './each-server.ts';

export const walRetentionChecks: readonly RegionCheck[] = [
  {
    code: 'SLOTS_LIMITED',
    severity: 'warning',
    asks: 'nodes',
    says: 'the WAL that replication slots retain is limited, so that an unused slot cannot fill the disk',
    source: 'Patroni’s issues #280, #425 and #3641',
    judge: ({ nodes }) => {
      if (listNodesWithServer(nodes).every(({ server }) => server.slots.length === 0))
        return createInapplicableVerdict('there are no slots');
      return judgeEachServer(
        nodes,
        (server) =>
          readSetting(server, 'max_slot_wal_keep_size') === '-1' && server.slots.length > 0
            ? 'max_slot_wal_keep_size is -1'
            : undefined,
        'max_slot_wal_keep_size is set',
      );
    },
    remedy: describeReload("max_slot_wal_keep_size = '4GB'"),
  },
  {
    code: 'SLOTS_ACTIVE',
    severity: 'warning',
    asks: 'nodes',
    says: 'every slot of the primary is active, and none is lost',
    source: 'faults 58 and 59 in docs/internals/faults.md',
    judge: ({ nodes }) =>
      judgeEachServer(
        nodes.filter(({ server }) => server?.standby === false),
        (server) => {
          const bad = server.slots.filter(({ active, walStatus }) => !active || walStatus === 'lost');
          return bad.length === 0
            ? undefined
            : bad
                .map(({ name, walStatus }) => `slot ${name} is not active, or lost (wal_status ${walStatus})`)
                .join(', ');
        },
        'every slot is active',
      ),
    remedy:
      "if the slot belongs to a node (replication_slot_name_NODE), start that node again. Run select pg_drop_replication_slot('NAME') only for a slot that no node and no other receiver will use again",
  },
  {
    code: 'SLOTS_OF_STANDBYS',
    severity: 'warning',
    asks: 'nodes',
    says: 'no standby retains WAL for a slot that is neither active nor synchronised',
    source: 'docs/decisions/0018-logical-slots.md',
    judge: ({ nodes }) => {
      const standbys = nodes.filter(({ server }) => server?.standby === true);
      if (standbys.length === 0) return createUnknownVerdict('no standby answers');
      return judgeEachServer(
        standbys,
        ({ slots }) => {
          const bad = slots.filter(({ active, synced }) => !active && synced !== true);
          return bad.length === 0
            ? undefined
            : `unused slots, perhaps of a former primary: ${bad.map(({ name }) => name).join(', ')}`;
        },
        'no standby has an unused slot',
      );
    },
    remedy:
      "run select pg_drop_replication_slot('NAME') on that node if no receiver will use the slot again; logical_slots=drop drops such slots at each demotion",
  },
  {
    code: 'WAL_KEPT',
    severity: 'advice',
    asks: 'nodes',
    says: 'a standby can stream again after an interruption, because a slot, an archive, or a wal_keep_size of at least 512 MB retains the WAL',
    source:
      'C.1 of the CloudForms reference architecture, on the error "requested WAL segment has already been removed"',
    judge: ({ nodes }) =>
      judgeEachServer(
        nodes,
        (server) =>
          server.slots.length > 0 ||
          readSetting(server, 'restore_command') !== '' ||
          Number(readSetting(server, 'wal_keep_size')) >= 512
            ? undefined
            : `wal_keep_size is ${readSetting(server, 'wal_keep_size')} MB, and there is no slot and no archive`,
        'a slot, an archive or wal_keep_size retains WAL',
      ),
    remedy: "set wal_keep_size = '1GB' or replication_slot_name, or configure an archive",
  },
];
