// The WAL that a rewind needs is gone on the former primary: it must not be left half one and half the other.
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Cluster } from '../../../../harness/agent/cluster.ts';
import { act, monitor, sql, work } from '../../../../harness/agent/scenario.ts';
import { apart, beside, paired } from '../../../../harness/agent/scenarios/parted.ts';
import { expect, waitUntil } from '../../../../harness/waiting.ts';
import type { ServersCase } from '../case.ts';

/** Segments before the one in which the histories part: the last common checkpoint is in them. */
function removeOlder(pair: Cluster, segment: string): number {
  const folder = join(pair.data('n1'), 'pg_wal');
  const older = readdirSync(folder).filter((name) => /^[0-9A-F]{24}$/.test(name) && name < segment);
  for (const name of older) rmSync(join(folder, name));
  return older.length;
}

export const cases: readonly ServersCase[] = [
  {
    number: 41,
    kind: 8,
    setup: 'servers',
    title: 'a rewind whose WAL is gone ends in a copy (rejoin=rewind,clone), and never starts what is in between',
    play: async ({ cluster }) => {
      const pair = await cluster({ parameters: { rejoin: 'rewind,clone', ...beside } });
      await pair.does(...paired('wal_keep_size = 64MB'));
      await pair.must(8, monitor('n1'));
      await pair.does(sql('n1', 'checkpoint'), work('n1'), sql('n1', 'select pg_switch_wal()'), work('n1'));
      const [now] = await pair.ask<{ name: string }>('n1', 'select pg_walfile_name(pg_current_wal_lsn()) as name');
      await pair.does(...apart(sql('n1', 'checkpoint'), work('n1')));
      expect(removeOlder(pair, now?.name ?? '') > 0, 'no WAL is there to be removed');
      await pair.must(0, act('start', 'n1'));
      await waitUntil('n1 receives', async () => (await pair.look('n1')).receiving === true, 30);
      const told = pair.printed('n1');
      if (told.includes('step: take base backup'))
        return 'The rewind is tried, given up with its reason, and n1 streams from a copy.';
      // a checkpoint of the server's own came late, and is in the WAL that is left
      expect(told.includes('step: rewind'), `n1 printed ${told.slice(-2500)}`);
      return 'The WAL that is left was enough for the rewind, and n1 streams.';
    },
  },
];
