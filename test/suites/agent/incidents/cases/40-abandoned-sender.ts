// A standby connects to the virtual IP just before the address moves away. The server never learns that this connection
// has ended, and its WAL sender stays in the state `startup`, which wal_sender_timeout does not cover.
import { spawn } from 'node:child_process';
import type { Cluster } from '../../../../harness/agent/cluster.ts';
import { monitor, transition } from '../../../../harness/agent/scenario.ts';
import { quick } from '../../../../harness/agent/scenarios/pairs.ts';
import { waitUntil } from '../../../../harness/waiting.ts';
import type { ServersCase } from '../case.ts';

const untilRecorded = (pair: Cluster, dataStatus: string) =>
  waitUntil(
    `n2 is recorded as ${dataStatus}`,
    async () => {
      await pair.must(8, monitor('n1'));
      return pair.attribute('n2', 'data-status') === dataStatus;
    },
    60,
  );

export const cases: readonly ServersCase[] = (['async', 'sync'] as const).map((mode) => ({
  number: 40,
  kind: 4,
  setup: 'servers',
  title: `an abandoned WAL sender has the name of a standby that streams (${mode}): the standby stays a candidate`,
  play: async ({ cluster }) => {
    const pair = await cluster({ mode });
    await pair.must(0, ...quick());
    const conninfo = `host=${pair.sockets('n1')} user=postgres replication=true application_name=n2`;
    const abandoned = spawn(`${pair.side.rig.programs}/psql`, ['-X', conninfo], {
      stdio: ['pipe', 'ignore', 'ignore'],
      env: {},
    });
    try {
      await untilRecorded(pair, 'STARTUP|ASYNC');
      await pair.must(0, ...transition('start', 'n2'));
      await untilRecorded(pair, `STREAMING|${mode.toUpperCase()}`);
      return 'The primary records the sender that streams.';
    } finally {
      abandoned.kill('SIGKILL');
    }
  },
}));
