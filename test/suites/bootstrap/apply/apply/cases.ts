// cfha apply: two administrators with two folders, and the length of the output.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { recordFolder } from '../../../../../lib/changes/marks.ts';
import { expectPlanOnHosts } from '../../../../harness/region/node-contents.ts';
import type { Stage } from '../../../../harness/region/stage.ts';
import { vipAddress } from '../../../../harness/testbed/layout.ts';
import { thirdNode, type Team, type TeamCase } from '../team.ts';

const workMem = 'postgres.settings.work_mem';

/** Returns work_mem, as the application sees it; empty if its login fails. */
async function logIn(stage: Stage, password: string): Promise<string> {
  const script = `read -r PGPASSWORD; export PGPASSWORD; psql -XAtw -h ${vipAddress} -U cloudforms vmdb_production -c 'show work_mem'`;
  return (await stage.on('db1', ['sh', '-c', script], { input: `${password}\n` })).stdout.trim();
}

async function playTwoFolders({ stage, alice, bob }: Team): Promise<void> {
  const [retired, present] = [stage.region.passwords.cloudforms.secret, randomUUID()];
  const outdated = bob.copyFor('carol');
  alice.set({ [workMem]: '32MB' });
  alice.write('cloudforms.password', present);
  const shown = /work_mem: 4MB -> 32MB[^]*password of the role cloudforms stops working/;
  await expectPlanOnHosts(stage, shown, () => alice.expectExit(0, 'apply region.yaml --plan'));
  assert.match(await alice.expectExit(2, 'apply region.yaml --json'), /"after":"32MB"[^]*add --yes/);
  assert.equal(await logIn(stage, retired), '4MB');
  const log = /^Log: (.*)$/m.exec(await alice.expectExit(0, 'apply region.yaml --yes'))?.[1] ?? '';

  bob.set({ 'postgres.settings.temp_buffers': '16MB' });
  for (const line of ['apply region.yaml --yes', 'bootstrap region.yaml'])
    assert.match(await bob.expectExit(2, line), /by alice .* UTC.*work_mem.*\n.*database\.password[^]*--allow-undo/);
  assert.deepEqual([await logIn(stage, present), await logIn(stage, retired)], ['32MB', '']);

  const applied = (await bob.cfha('applied region.yaml')).stdout;
  const kept =
    applied + (await stage.must('admin', ['cat', log])) + (await stage.must('db2', ['grep', '-rh', '', recordFolder]));
  assert.doesNotMatch(kept, /SCRAM-SHA-256\$\d/);
  assert.ok(!kept.includes(present) && !kept.includes(retired), 'the log or the record has a password');
  bob.write('region.yaml', applied);
  bob.write('vault', present);
  bob.set({ 'postgres.database.password': { command: 'cat vault' } });
  assert.match(await bob.expectExit(0, 'apply region.yaml'), /nothing was executed/);

  await outdated.expectExit(0, 'apply region.yaml --yes --allow-undo');
  assert.equal(await logIn(stage, retired), '4MB');
}

/** A slow machine adds lines that only say that a step still runs. */
function expectShortOutput(text: string, most: number): void {
  const lines = text
    .trim()
    .split('\n')
    .filter((line) => !line.includes(': running for '));
  assert.ok(lines.length <= most, `the output has ${lines.length} lines, more than ${most}`);
  const counters = text.match(/^\[\d+\/\d+\]/gm) ?? ['no counter'];
  assert.deepEqual(
    [...counters],
    counters.map((_, index) => `[${index + 1}/${counters.length}]`),
  );
  assert.doesNotMatch(text, /<\w+ /);
}

export const applyCases: readonly TeamCase[] = [
  {
    name: 'apply: two administrators with two folders',
    level: 'release',
    covers: ['apply', 'apply --plan'],
    play: playTwoFolders,
  },
  {
    name: 'apply: a changed setting prints at most 15 lines',
    level: 'full',
    play: async ({ alice }) => {
      alice.set({ [workMem]: '32MB' });
      expectShortOutput(await alice.expectExit(0, 'apply region.yaml --yes'), 15);
      alice.set({ 'postgres.settings.max_connections': 120 });
      const text = await alice.expectExit(0, 'apply region.yaml --yes --restart');
      expectShortOutput(text, 15);
      assert.match(text, /max_connections: 100 -> 120, after a restart[^]*clients are disconnected[^]*\[1\//);
    },
  },
  {
    name: 'apply: a new node prints at most 40 lines',
    level: 'full',
    play: async ({ alice, bob }) => {
      alice.set(thirdNode);
      const text = await alice.expectExit(0, 'apply region.yaml --yes');
      expectShortOutput(text, 40);
      assert.match(text, /^region dc1: healthy/m);
      assert.match(await bob.expectExit(2, 'apply region.yaml --yes'), /FILE_OUTDATED.*alice.*db3/);
    },
  },
];
