// Whether the primary still has the WAL that a standby would ask for first: our word against what the standby then
// does.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describeComparedServers, gatherDivergenceEvidence } from '../../../agent/look/divergence.ts';
import type { Rig } from '../../harness/agent/side.ts';
import {
  copied,
  follow,
  isUp,
  must,
  sql,
  start,
  stop,
  untilTrue,
  type Instance,
  makeRoot,
} from '../../harness/postgres/instance.ts';
import { crash } from '../../harness/postgres/random-history.ts';
import type { Case } from '../../harness/suite/case.ts';
import { whereOf } from './judge.ts';

type Situation = Readonly<{ ends: 'within' | 'with'; removed: boolean; runs: boolean }>;

const both = [true, false] as const;
const cases: readonly Situation[] = (['within', 'with'] as const).flatMap((ends) =>
  both.flatMap((removed) => both.map((runs) => ({ ends, removed, runs }))),
);

/** A primary, and a standby that has got all of its WAL. */
async function pairOf(rig: Rig, root: string, { ends }: Situation): Promise<readonly [Instance, Instance]> {
  const primary = await copied(rig, 'primary', { data: rig.base, root });
  await start(primary);
  await sql(primary, "alter system set wal_keep_size = '1MB'");
  await sql(primary, 'select pg_reload_conf()');
  const data = join(root, 'base');
  await must(rig, ['pg_basebackup', '-D', data, '-h', primary.folder, '-U', 'postgres', '-c', 'fast']);
  const standby = await copied(rig, 'standby', { data, root });
  follow(standby, primary);
  await start(standby);
  await sql(primary, 'create table t as select generate_series(1, 1000)');
  if (ends === 'with') await sql(primary, 'select pg_switch_wal()');
  const [row] = await sql<{ at: string }>(primary, 'select pg_current_wal_flush_lsn() as at');
  const got = `pg_last_wal_replay_lsn() >= '${row?.at ?? ''}'::pg_lsn`;
  await untilTrue(standby, got);
  return [primary, standby];
}

/** The standby keeps running, and no longer gets the primary's WAL. */
async function cutOff(standby: Instance, elsewhere: string): Promise<void> {
  await sql(standby, `alter system set primary_conninfo = 'host=${elsewhere}'`);
  await sql(standby, 'select pg_reload_conf()');
  await untilTrue(standby, "select count(*) = 0 from pg_stat_wal_receiver where status = 'streaming'");
}

async function problemsOf(rig: Rig, root: string, one: Situation): Promise<string[]> {
  const [primary, standby] = await pairOf(rig, root, one);
  try {
    await (one.runs ? cutOff(standby, root) : stop(standby, 'fast'));
    await sql(primary, 'insert into t select 1');
    for (let files = one.removed ? 4 : 0; files > 0; files--) {
      await sql(primary, 'insert into t select 1');
      await sql(primary, 'select pg_switch_wal()');
    }
    await sql(primary, 'checkpoint');
    const evidence = await gatherDivergenceEvidence(describeComparedServers(whereOf(standby, primary)));
    const says = evidence.verdict === 'same history' ? evidence.walGone !== undefined : undefined;
    return says === one.removed ? [] : [JSON.stringify(evidence)];
  } finally {
    for (const instance of [standby, primary].filter(isUp)) await crash(instance).catch(() => undefined);
  }
}

export const goneWal: readonly Case<Rig>[] = cases.map((one, n) => ({
  name: `a standby that ${one.runs ? 'runs' : 'is stopped'}, whose WAL ends ${one.ends} a file, and the next is ${one.removed ? 'gone' : 'there'}`,
  level: 'full',
  play: async (rig) => {
    const root = makeRoot(rig, `g${n}`);
    try {
      return await problemsOf(rig, root, one);
    } finally {
      rmSync(root, { recursive: true, force: true });
    }
  },
}));
