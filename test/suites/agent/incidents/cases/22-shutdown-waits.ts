// A fast shutdown waits for each receiver and for the archiver: a planned change is short, or is refused beforehand.
import { clientText } from '../../../../harness/testbed/client-process.ts';
import { expect, waitUntil } from '../../../../harness/waiting.ts';
import type { TestbedCase } from '../case.ts';
import { expectServed, longestSteadyGap, type Region } from '../region.ts';

/** In seconds: the archiver has 10 of them. */
const short = 20;

/** On the primary, `cfha switchover` refuses with these words, and nothing happens. With --force it is short. */
async function switchedOver(region: Region, primary: string, held: { sql: string; because: RegExp }): Promise<string> {
  const refused = await region.whileWriting(async () => {
    await waitUntil('the shutdown would be held up', async () => (await region.sql(primary, held.sql)) === 't', 60);
    const { code, text } = await region.cfha(primary, 'switchover', '--yes');
    expect(code === 2 && held.because.test(text), `cfha switchover: exit code ${code}\n${text}`);
    expect((await region.look()).promoted.join() === primary, `it refused, and ${primary} is not the primary`);
  });
  expectServed(refused, longestSteadyGap);
  const report = await region.whileWriting(async () => {
    const { code, text } = await region.cfha(primary, 'switchover', '--force', '--yes');
    expect(code === 0, `cfha switchover --force: exit code ${code}\n${text}`);
  });
  expectServed(report, short);
  return `The change is refused with its reason, and short with --force: ${clientText(report)}.`;
}

export const cases: readonly TestbedCase[] = [
  {
    number: 22,
    kind: 4,
    setup: 'testbed',
    title: 'a receiver that is no peer is frozen: a switchover is refused with its name',
    play: async ({ region }) => {
      const { primary } = region;
      await region.sql(primary, "alter system set wal_sender_timeout = '2min'");
      await region.sql(primary, 'select pg_reload_conf()');
      const receive =
        'mkdir -p /tmp/wal; exec /usr/lib/postgresql/15/bin/pg_receivewal -D /tmp/wal -h /var/run/postgresql';
      await region.sh(
        primary,
        `systemd-run --quiet --unit=frozen --uid=postgres --setenv=PGAPPNAME=frozen sh -c '${receive}'`,
      );
      const receiver = `from pg_stat_replication where application_name = 'frozen'`;
      await waitUntil(
        'the receiver streams',
        async () => (await region.sql(primary, `select state ${receiver}`)) === 'streaming',
        30,
      );
      await region.sh(primary, 'systemctl kill -s STOP frozen');
      // As operate/roles/switchover/shutdown-blockers.ts tells one that has stopped.
      const sql = `select clock_timestamp() - reply_time > interval '13 s' and write_lsn is distinct from sent_lsn ${receiver}`;
      return switchedOver(region, primary, { sql, because: /frozen/ });
    },
  },
  {
    number: 22,
    kind: 4,
    setup: 'testbed',
    title: '100 segments wait for a slow archiver: a switchover is refused with their number',
    play: async ({ region }) => {
      const { primary } = await region.configure('start_opt=-c archive_mode=on -c max_wal_size=8GB');
      await region.sql(primary, "alter system set archive_command = 'sleep 3'");
      await region.sql(primary, 'select pg_reload_conf()');
      const segment = "select pg_logical_emit_message(false, 'x', 'x')";
      for (let n = 0; n < 100; n++) await region.sql(primary, `${segment}; select pg_switch_wal()`);
      const sql = "select count(*) > 20 from pg_ls_archive_statusdir() where name like '%.ready'";
      return switchedOver(region, primary, { sql, because: /archiver/ });
    },
  },
];
