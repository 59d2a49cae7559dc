// Endings in which the standby's data are missing, or cannot follow the primary.
import type { Stage } from '../region/stage.ts';
import { bin, data, shell, sql, waitUntilOffline, whileStopped } from '../region/words.ts';
import { addressOf } from '../testbed/layout.ts';
import { expect, waitUntil } from '../waiting.ts';
import { limitWal } from './disk.ts';
import type { Ending, Pair } from './ending.ts';

async function waitForRefusal(stage: Stage, on: string, reason: string): Promise<void> {
  // A failure that the watcher has cleared remains in a node attribute.
  const refused = async () => (await stage.on(on, ['crm_mon', '-1Arf'])).stdout.includes(reason);
  await waitUntil(`Pacemaker shows: ${reason}`, refused, 90);
}

const statusOn = async (stage: Stage, node: string) => (await stage.on(node, ['cfha', 'status', '--json'])).stdout;

/** True if the status shows the progress of a base backup. */
function progressIn(status: string): boolean {
  const read = JSON.parse(status === '' ? '{}' : status) as { rejoins?: readonly { doneBytes: number }[] };
  return (read.rejoins?.[0]?.doneBytes ?? 0) > 0;
}

/** Writes more WAL segments than the primary retains. */
async function writeMoreWalThanRetained(stage: Stage, node: string): Promise<void> {
  for (const files of [8, 4]) {
    for (let n = 0; n < files; n++) await sql(stage, node, 'select pg_switch_wal()');
    await sql(stage, node, 'checkpoint');
  }
}

const emptyData = (stage: Stage, node: string) => shell(stage, node, `find ${data} -mindepth 1 -delete`);

const slowNetwork = (stage: Stage, node: string) =>
  shell(stage, node, 'tc qdisc replace dev eth0 root tbf rate 3mbit burst 64kb latency 300ms');

async function beginSlowBaseBackup(stage: Stage, { primary, standby }: Pair): Promise<void> {
  await slowNetwork(stage, primary);
  await whileStopped(stage, { primary, standby }, () => emptyData(stage, standby));
  await waitUntil(
    'the progress of the base backup is shown',
    async () => progressIn(await statusOn(stage, primary)),
    90,
  );
}

const clone: NonNullable<Ending['remedy']> = {
  says: 'a base backup, cleanup',
  act: async (stage, { standby }) => {
    const from = 'host=10.77.0.100 user=replicator passfile=/var/lib/postgresql/.cfha/replication.pgpass';
    await shell(
      stage,
      standby,
      `cd /; rm -rf ${data}; runuser -u postgres -- ${bin}/pg_basebackup -D ${data} -d "${from}" -X stream -c fast -w`,
    );
    await shell(
      stage,
      standby,
      'rm -f /var/lib/postgresql/tmp/PGSQL.lock; crm_resource --cleanup --resource=postgresql-clone',
    );
  },
};

export const standbyDataEndings: readonly Ending[] = [
  {
    name: 'the standby is down for longer than the primary retains WAL',
    level: 'full',
    remedy: clone,
    disrupt: async (stage, pair) => {
      await limitWal((text) => sql(stage, pair.primary, text));
      await whileStopped(stage, pair, async () => {
        await writeMoreWalThanRetained(stage, pair.primary);
      });
    },
  },
  {
    name: 'the standby runs, and the primary has removed WAL that it needs',
    level: 'full',
    seconds: 180,
    disrupt: async (stage, { primary, standby }) => {
      await limitWal((text) => sql(stage, primary, text));
      await shell(
        stage,
        primary,
        `nft add table inet ending; nft add chain inet ending in '{ type filter hook input priority -5; }'; nft add rule inet ending in ip saddr ${addressOf(standby)} tcp dport 5432 drop; pkill -f 'postgres: .*[w]alsender'`,
      );
      const missed = async () => (await stage.look())?.attributes[standby]?.['postgresql-data-status'] === 'DISCONNECT';
      await waitUntil('the primary records the lost connection', missed, 60);
      await writeMoreWalThanRetained(stage, primary);
      await shell(stage, primary, 'nft delete table inet ending');
      await waitForRefusal(stage, primary, 'follow the primary any more');
    },
  },
  {
    name: 'the standby is down for longer than its slot may retain WAL',
    level: 'full',
    parameters: { before: ['replication_slot_name=cfha'], after: ['replication_slot_name='] },
    disrupt: async (stage, pair) => {
      await limitWal((text) => sql(stage, pair.primary, text));
      await sql(stage, pair.primary, "alter system set max_slot_wal_keep_size = '16MB'");
      await sql(stage, pair.primary, 'select pg_reload_conf()');
      await whileStopped(stage, pair, async () => {
        await writeMoreWalThanRetained(stage, pair.primary);
        // The primary's monitor creates a lost slot again. The new slot retains nothing.
        const isLost = "wal_status = 'lost' or restart_lsn is null";
        const lost = await sql(stage, pair.primary, `select count(*) from pg_replication_slots where ${isLost}`);
        expect(lost.trim() === '1', `the slot still retains WAL, so this ending proves nothing: ${lost}`);
      });
    },
  },
  {
    name: 'the standby loses its power during a base backup',
    level: 'full',
    seconds: 240,
    disrupt: async (stage, { primary, standby }) => {
      await beginSlowBaseBackup(stage, { primary, standby });
      await stage.testbed.power('off', standby);
      await waitUntilOffline(stage, standby);
      await shell(stage, primary, 'tc qdisc del dev eth0 root');
    },
  },
  {
    name: 'the standby’s data directory is emptied',
    level: 'full',
    remedy: clone,
    disrupt: (stage, pair) => whileStopped(stage, pair, () => emptyData(stage, pair.standby)),
  },
  {
    name: 'the standby has the data of another system',
    level: 'full',
    recoversAlone: false,
    remedy: clone,
    disrupt: (stage, pair) =>
      whileStopped(stage, pair, () =>
        shell(
          stage,
          pair.standby,
          `cd /; cp ${data}/*.conf /tmp; find ${data} -mindepth 1 -delete; runuser -u postgres -- ${bin}/initdb -D ${data} >/dev/null; cp -p /tmp/*.conf ${data}; chown postgres: ${data}/*.conf`,
        ),
      ).then(() => waitForRefusal(stage, pair.primary, '[FOREIGN_DATA]')),
  },
  {
    name: 'cfha rejoin --clone of a standby',
    level: 'release',
    covers: ['rejoin --clone'],
    disrupt: async (stage, { primary, standby }) => {
      const said = await stage.must(primary, ['cfha', 'rejoin', standby, '--clone', '--accept-loss', '--yes']);
      expect(said.includes(`${standby} streams from ${primary}`), `no message that it streams:\n${said}`);
      const again = await stage.must(primary, ['cfha', 'rejoin', standby, '--accept-loss', '--yes']);
      expect(again.includes('nothing was done'), `the second call did something:\n${again}`);
      const { code } = await stage.on(primary, ['cfha', 'rejoin', primary, '--clone', '--accept-loss', '--yes']);
      expect(code === 2, `the primary is not refused: exit code ${code}`);
    },
  },
  {
    name: 'the standby’s base backup takes longer than the timeout of start',
    level: 'full',
    seconds: 300,
    disrupt: async (stage, { primary, standby }) => {
      await beginSlowBaseBackup(stage, { primary, standby });
      const start = performance.now();
      await waitUntil(
        'the base backup takes longer than the timeout of start',
        async () => {
          expect(
            progressIn(await statusOn(stage, primary)),
            'the base backup ended too early, so this ending proves nothing',
          );
          return performance.now() - start > 65_000;
        },
        90,
      );
      expect((await stage.look())?.failures.length === 0, 'a failure is recorded during the base backup');
      await shell(stage, primary, 'tc qdisc del dev eth0 root');
    },
  },
];
