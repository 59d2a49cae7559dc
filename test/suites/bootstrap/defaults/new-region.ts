// The region of an administrator who types only what cfha requires.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { initRegion, provideShare } from '../../../harness/region/kinds/from-init.ts';
import { untilPrimary } from '../../../harness/region/kinds/jobs.ts';
import { withRegionFile, type Stage } from '../../../harness/region/stage.ts';
import { expectKept, survive, untilFollows } from '../../../harness/region/survived.ts';
import { shell, sql } from '../../../harness/region/words.ts';
import { overhear } from '../../../harness/testbed/client/wire.ts';
import { addressOf } from '../../../harness/testbed/layout.ts';
import { untilFits } from '../../../harness/waiting.ts';
import { askAsOwner, writeRow } from './clients.ts';
import { expectExit } from './commands.ts';

/** A file written by hand has neither of the lines. */
function withoutChoices(stage: Stage): Stage {
  const text = stage.region.text.replace(/^tls: .*\n/m, '').replace('mode: sync, ', '');
  assert.doesNotMatch(text, /^tls:|mode:/m);
  return withRegionFile(stage, 'region.yaml', text);
}

async function expectBackupRequired(stage: Stage): Promise<void> {
  const undecided = withRegionFile(stage, 'undecided.yaml', stage.region.text.replace(/^backup: .*\n/m, ''));
  assert.match(await expectExit(undecided, 2, 'bootstrap'), /BACKUP_UNDECIDED/);
}

/** The canary shows that the listener hears what one node sends to the other. */
async function buildUnheard(stage: Stage, row: string): Promise<void> {
  const { vcenter, replicator, cloudforms } = stage.region.passwords;
  const words = {
    row,
    canary: randomUUID(),
    vcenter: vcenter.secret,
    replicator: replicator.secret,
    owner: cloudforms.secret,
    key: readFileSync(join(stage.region.folder, 'backup.key'), 'utf8').trim(),
  };
  const heard = await overhear(stage.testbed.layout, words, async () => {
    await expectExit(stage, 0, 'bootstrap', '--plan');
    assert.match(await expectExit(stage, 0, 'bootstrap'), /FENCE_TEST_FOLLOWS/);
    assert.match(await expectExit(stage, 0, 'bootstrap'), /nothing was executed/);
    await writeRow(stage, row);
    await shell(stage, 'db1', `echo ${words.canary} | nc -u -w1 ${addressOf('db2')} 9 || true`);
  });
  assert.deepEqual(heard, { found: ['canary'], lost: 0 });
}

async function untilNothingToDo(stage: Stage): Promise<void> {
  const readStatus = () => stage.on('admin', [stage.cfha, 'status', stage.region.path]);
  const isGreen = ({ code, stdout }: Awaited<ReturnType<typeof readStatus>>) =>
    code === 0 && /To do: +nothing/.test(stdout);
  stage.say((await untilFits('nothing is to do', readStatus, isGreen)).stdout);
}

/** A load outruns the link to the standby, which is far behind when the power goes. */
async function losePowerUnderLoad(stage: Stage): Promise<void> {
  const standby = stage.otherThan(await untilPrimary(stage));
  const survived = await survive(stage, async (primary) => {
    const chain = 'add table inet slow; add chain inet slow in { type filter hook input priority -50; }';
    await shell(
      stage,
      standby,
      `nft '${chain}; add rule inet slow in tcp sport 5432 limit rate over 1 mbytes/second drop'`,
    );
    await sql(stage, primary, "select pg_logical_emit_message(false, 'load', repeat('x', 60000000))");
    // The fault lasts, so that a region which does not wait for its standby acknowledges rows.
    await shell(stage, primary, 'sleep 3');
    await stage.testbed.power('off', primary);
    await shell(stage, standby, 'nft delete table inet slow');
  });
  expectKept(survived);
  await untilFollows(stage, survived.before);
}

async function restoreDroppedTable(stage: Stage, row: string): Promise<void> {
  await askAsOwner(stage, 'drop table salaries');
  await stage.must('admin', [stage.cfha, 'backup', 'restore-table', stage.region.path, 'salaries'], {
    timeoutMs: 600_000,
  });
  assert.equal(await askAsOwner(stage, 'table salaries_restored'), row);
  assert.equal(await shell(stage, 'db1', `grep -rl ${row} /srv/shared || true`), '');
}

export async function buildFromRequiredFlags(bare: Stage): Promise<void> {
  await provideShare(bare);
  const written = await initRegion(bare);
  await expectBackupRequired(written);
  const row = randomUUID();
  await buildUnheard(written, row);
  await untilNothingToDo(written);
  await losePowerUnderLoad(written);
  await untilNothingToDo(written);
  await restoreDroppedTable(written, row);
  const byHand = withoutChoices(written);
  await expectExit(byHand, 0, 'bootstrap', '--check');
  assert.match(await expectExit(byHand, 0, 'apply', '--yes'), /nothing/);
}

export async function buildFromLeastFile(bare: Stage): Promise<void> {
  const text = bare.region.text.replace('tls: none\n', '').replace('mode: async, ', '');
  const stage = withRegionFile(bare, 'least.yaml', text);
  await stage.must('admin', ['rm', '-rf', join(stage.region.folder, 'dc1-tls')]);
  await expectExit(stage, 0, 'bootstrap');
  const primary = await untilPrimary(stage);
  assert.equal(
    await sql(stage, primary, 'select sync_state, ssl from pg_stat_replication join pg_stat_ssl using (pid)'),
    'sync|t\n',
  );
  assert.equal(await askAsOwner(stage, 'select ssl from pg_stat_ssl where pid = pg_backend_pid()'), 't');
  assert.match(await expectExit(stage, 0, 'verify', '--only', 'crash', '--yes'), /crash/);
  assert.match(await expectExit(stage, 0, 'applied'), /mode: sync[^]*issue: internal|issue: internal[^]*mode: sync/);
}
