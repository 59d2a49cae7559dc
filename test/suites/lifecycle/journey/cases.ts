// One region from its first two nodes to its removal, in synchronous mode, with TLS, slots and the production database.
import { rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { findPrimary } from '../../../harness/bootstrap/members.ts';
import { locateCa } from '../../../harness/region/kinds/tls.ts';
import type { Stage } from '../../../harness/region/stage.ts';
import { sql } from '../../../harness/region/words.ts';
import type { RegionCase } from '../../../harness/suite/on-testbed.ts';
import { expect, untilFits } from '../../../harness/waiting.ts';
import { cfha, expectPlainServer } from '../ends/checks.ts';
import { createProduction } from '../fixture.ts';
import { dumpProductionData, readersAddress, withMembers } from './region.ts';
import { killAndResume, tryFailover, underClient, untilWhole } from './trials.ts';
import { limitTime } from '../../../harness/suite/time-limits.ts';

/** A gap that is too long does not end the journey, so each chapter returns its problems. */
type Chapter = (all: Stage) => Promise<readonly string[]>;

/** `switchover`: the gap of a plain switchover among three nodes, if the change has one. */
type Change = Readonly<{ what: string; line: string; middle: RegExp; switchover?: number }>;

async function readTimeline(stage: Stage): Promise<number> {
  const segment = await sql(stage, await findPrimary(stage), 'select pg_walfile_name(pg_current_wal_lsn())');
  return Number.parseInt(segment.slice(0, 8), 16);
}

/** Returns the gap of a plain switchover of this region, on this machine. */
async function measureSwitchover(stage: Stage): Promise<number> {
  const [first, second] = stage.nodes;
  const to = (await findPrimary(stage)) === first ? second : first;
  const report = await underClient(stage, 'a plain switchover', async () => {
    await cfha(stage, `switchover --to ${to} --yes`);
    return untilWhole(stage);
  });
  return report.longestGap;
}

/** Two switchovers never take the same time. */
const switchoverSpread = 2;

async function applyChange(stage: Stage, { what, line, middle, switchover }: Change): Promise<readonly string[]> {
  const timeline = await readTimeline(stage);
  const { longestOwnGap } = await underClient(stage, what, async () => {
    await killAndResume(stage, line, middle);
    return untilWhole(stage);
  });
  const promotions = (await readTimeline(stage)) - timeline;
  expect(promotions === (switchover === undefined ? 0 : 1), `${what}: ${promotions} promotions`);
  await cfha(stage, 'bootstrap --check');
  const limit = switchover === undefined ? await measureSwitchover(stage) : switchover * switchoverSpread;
  return longestOwnGap <= limitTime(limit) ? [] : [`${what}: a gap of ${longestOwnGap} s, and the limit is ${limit} s`];
}

async function build(all: Stage): Promise<readonly string[]> {
  const stage = withMembers(all, ['db1', 'db2']);
  rmSync(dirname(locateCa(stage)), { recursive: true, force: true });
  await cfha(stage, 'bootstrap');
  await createProduction(all, 'db1');
  return dumpProductionData(stage, 'db1');
}

const grow: Chapter = async (all) => {
  const stage = withMembers(all, ['db1', 'db2', 'db3']);
  const problems = await applyChange(stage, {
    what: 'a third node',
    line: 'bootstrap --json',
    middle: /db3\/member"[^\n]*"begun"/,
  });
  await tryFailover(stage);
  return problems;
};

async function untilReaderAnswers(stage: Stage): Promise<void> {
  const target = `host=${readersAddress} user=cloudforms dbname=vmdb_production sslmode=verify-full sslrootcert=${locateCa(stage)} connect_timeout=5`;
  const psql = ['env', `PGPASSWORD=${stage.region.passwords.cloudforms.secret}`, 'psql', '-XAtw', target];
  await untilFits(
    'a standby at the address of the readers',
    () => stage.on('admin', [...psql, '-c', 'select pg_is_in_recovery()::text']),
    ({ stdout }) => stdout.trim() === 'true',
  );
}

const addReader: Chapter = async (all) => {
  if ((await findPrimary(all)) === 'db3') await measureSwitchover(withMembers(all, ['db1', 'db2', 'db3']));
  const stage = withMembers(all, ['db1', 'db2', 'db3'], 'db3');
  const problems = await applyChange(stage, {
    what: 'a reader',
    line: 'bootstrap --json',
    middle: /"begun"[^]*"begun"/,
  });
  await untilReaderAnswers(stage);
  await tryFailover(stage, ['db1', 'db2']);
  await untilReaderAnswers(stage);
  return problems;
};

const move: Chapter = async (all) => {
  const switchover = await measureSwitchover(withMembers(all, ['db1', 'db2', 'db3'], 'db3'));
  const stage = withMembers(all, ['db4', 'db5']);
  const problems = await applyChange(stage, {
    what: 'two new nodes',
    line: 'bootstrap --json --remove db1 --remove db2 --remove db3',
    middle: /\/no-member"[^\n]*"begun"/,
    switchover,
  });
  for (const node of ['db1', 'db2', 'db3']) {
    await stage.must(node, ['test', '-s', `${stage.paths.data}/global/pg_control`]);
    await stage.testbed.power('off', node);
  }
  await tryFailover(stage);
  return problems;
};

const secondStep = /^\[2\//m;

const stopAndStart: Chapter = async (all) => {
  const stage = withMembers(all, ['db4', 'db5']);
  const primary = await findPrimary(stage);
  await underClient(stage, 'stop and start', async () => {
    await killAndResume(stage, 'stop --yes', secondStep);
    await killAndResume(stage, 'start --yes', secondStep);
    expect((await untilWhole(stage)) === primary, `${primary} is not the primary after the start`);
    return primary;
  });
  await tryFailover(stage);
  return [];
};

/** Returns the dump of the server that is left. */
async function remove(all: Stage): Promise<readonly string[]> {
  const stage = withMembers(all, ['db4', 'db5']);
  const primary = await findPrimary(stage);
  await underClient(stage, 'the removal', async () => {
    await killAndResume(stage, 'remove --yes --confirm dc1', /^\[5\//m);
    await expectPlainServer(stage, primary);
    return primary;
  });
  return dumpProductionData(stage, primary);
}

async function playJourney(all: Stage): Promise<readonly string[]> {
  const first = await build(all);
  const problems: string[] = [];
  for (const chapter of [grow, addReader, move, stopAndStart]) problems.push(...(await chapter(all)));
  const last = await remove(all);
  const changed = [...new Set(first).symmetricDifference(new Set(last))].slice(0, 10);
  expect(first.join('\n') === last.join('\n'), `the production database has changed:\n${changed.join('\n')}`);
  return problems;
}

export const journey: RegionCase = {
  name: 'the journey: two nodes, three, a reader, two new nodes, a stop, a start and the removal',
  level: 'full',
  labels: ['data-safety'],
  from: 'bare',
  nodes: 5,
  parameters: { replication_slot_name: 'node' },
  play: playJourney,
};
