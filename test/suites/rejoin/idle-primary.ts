// A former primary returns to a primary that writes almost nothing, so that no later WAL hides a gap.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describeComparedServers, gatherDivergenceEvidence } from '../../../agent/look/divergence.ts';
import { switchFirstSegment } from '../../../lib/postgres/server/archiver.ts';
import type { Rig } from '../../harness/agent/side.ts';
import {
  copied,
  follow,
  isUp,
  loginAt,
  promote,
  readValue,
  sql,
  start,
  stop,
  tryStart,
  type Instance,
  makeRoot,
  rewind,
} from '../../harness/postgres/instance.ts';
import { crash } from '../../harness/postgres/random-history.ts';
import type { Case } from '../../harness/suite/case.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';
import { whereOf } from './judge.ts';

/** Copies the data of a stopped server, and promotes the copy. */
type Succeed = () => Promise<Instance>;

function defineCase(name: string, play: (former: Instance, succeed: Succeed) => Promise<void>): Case<Rig> {
  return {
    name,
    level: 'release',
    play: async (rig) => {
      const root = makeRoot(rig, play.name);
      const former = await copied(rig, 'former', { data: rig.base, root });
      const instances = [former];
      const succeed: Succeed = async () => {
        const next = await copied(rig, 'next', { data: former.data, root });
        instances.push(next);
        follow(next, former);
        await start(next);
        expect(await promote(next), 'the successor is not promoted');
        return next;
      };
      try {
        await start(former);
        await play(former, succeed);
      } finally {
        for (const one of instances.filter(isUp)) await crash(one);
        rmSync(root, { recursive: true, force: true });
      }
    },
  };
}

const emit = (bytes: string): string => `select pg_logical_emit_message(true, '', repeat('x', (${bytes})::int))`;
const segmentBytes = "(select setting::int from pg_settings where name = 'wal_segment_size')";

/** A server with a full disk cannot create the next segment, so its last record lacks the end. */
async function tearLastRecord(former: Instance, succeed: Succeed): Promise<void> {
  await sql(former, 'select pg_switch_wal()');
  await sql(former, 'checkpoint');
  await sql(former, emit(`${segmentBytes} * 0.9`));
  await sql(former, emit(`${segmentBytes} * 0.2`));
  const unwritten = await readValue(former, 'pg_walfile_name(pg_current_wal_lsn())');
  await crash(former);
  rmSync(join(former.data, 'pg_wal', unwritten));
  const primary = await succeed();
  expect((await switchFirstSegment(loginAt(primary))) === undefined, 'the switch has failed');
  follow(former, primary);
  await tryStart(former);
  await sql(primary, emit('1'));
  const end = await readValue(primary, 'pg_current_wal_flush_lsn()');
  const hasReplayed = async (): Promise<boolean> => {
    // PostgreSQL may end with a PANIC when it drops that record. A cluster then starts it again too.
    if (!isUp(former)) await tryStart(former);
    return (await readValue(primary, `select replay_lsn >= '${end}' from pg_stat_replication`)) === 'true';
  };
  await waitUntil('the former primary has replayed the new commit', hasReplayed, 60);
}

/** PostgreSQL flushes WAL without a commit only after some seconds, but pg_rewind makes the data need it. */
async function rewindToUnflushedWal(former: Instance, succeed: Succeed): Promise<void> {
  await stop(former, 'fast');
  const primary = await succeed();
  await start(former);
  await sql(former, 'create table lost ()');
  await stop(former, 'fast');
  await sql(primary, 'checkpoint');
  const trickle = "do $$ begin loop perform pg_logical_emit_message(true, '', ''), pg_sleep(0.05); end loop; end $$";
  const writing = sql(primary, trickle).catch((error: unknown) => error);
  await rewind(former, primary);
  const evidence = await gatherDivergenceEvidence(describeComparedServers(whereOf(former, primary)));
  await crash(primary);
  await writing;
  expect(evidence.verdict === 'same history', JSON.stringify(evidence));
}

export const idlePrimaryCases: readonly Case<Rig>[] = [
  defineCase('an idle primary: a former one whose last record is torn between segments streams', tearLastRecord),
  defineCase('an idle primary: rewound data that need its unflushed WAL have not diverged', rewindToUnflushedWal),
];
