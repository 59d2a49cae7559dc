// An archive that does not answer: the restore_command hangs when the primary is lost, and when the standby is started.
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { kill } from '../../../../harness/agent/call.ts';
import type { Cluster } from '../../../../harness/agent/cluster.ts';
import { act, monitor, transition, vip } from '../../../../harness/agent/scenario.ts';
import { expect, waitUntil } from '../../../../harness/waiting.ts';
import type { ServersCase } from '../case.ts';

async function killPrimary(pair: Cluster): Promise<void> {
  const pid = pair.postmaster('n1');
  expect(pid !== undefined, 'the primary does not run');
  kill(pid);
  await waitUntil('the processes of n1 have ended', () => Promise.resolve(pair.postmaster('n1') === undefined), 20);
}

const since = (start: number): number => (performance.now() - start) / 1000;

function expectSoon(what: string, took: number, limit: number): void {
  expect(took < limit, `${what} took ${took.toFixed(1)} s, not less than ${limit} s`);
}

const onServers: ServersCase = {
  number: 11,
  kind: 4,
  setup: 'servers',
  title: 'a restore_command that hangs holds up neither a promotion nor a start',
  play: async ({ cluster, folder }) => {
    const hang = join(folder, 'hang');
    const pair = await cluster({ parameters: { restore_command: `test -e ${hang} && sleep 120; exit 1` } });
    await pair.replicates();
    writeFileSync(hang, '');
    await killPrimary(pair);
    await pair.must(7, monitor('n1'));
    await pair.must(0, ...transition('demote', 'n1'), act('stop', 'n1'));
    let start = performance.now();
    await pair.must(0, ...transition('promote', 'n2'), vip('n2'));
    const promoted = since(start);
    expectSoon('promote', promoted, 25);
    await pair.must(8, monitor('n2'));
    start = performance.now();
    await pair.must(0, ...transition('start', 'n1'));
    const started = since(start);
    expectSoon('start', started, 55);
    return `promote takes ${promoted.toFixed(0)} s, and a start of the other node ${started.toFixed(0)} s of its 60 s.`;
  },
};

const slowArchive: ServersCase = {
  number: 11,
  kind: 4,
  setup: 'servers',
  title: 'a promotion that restores from a slow archive outlasts its timeout',
  play: async ({ cluster, folder }) => {
    const slow = join(folder, 'slow');
    const trickle = `while test -e ${slow}; do head -c 16384 /dev/zero; sleep 0.2; done | cat >%p`;
    const pair = await cluster({ parameters: { restore_command: `${trickle}; exit 1` } });
    await pair.replicates();
    const postmaster = pair.postmaster('n2');
    writeFileSync(slow, '');
    await killPrimary(pair);
    await pair.must(0, ...transition('demote', 'n1'), act('stop', 'n1'));
    await pair.must(0, ...transition('promote', 'n2', { env: { OCF_RESKEY_CRM_meta_timeout: '30000' } }), vip('n2'));
    await pair.must(8, monitor('n2'));
    expect(pair.attribute('n2', 'recovery')?.startsWith('promotion archive') === true, pair.printed('n2'));
    rmSync(slow);
    const isComplete = () => pair.must(8, monitor('n2')).then(() => pair.attribute('n2', 'status') === 'PRI');
    await waitUntil('a monitor completes the promotion', isComplete, 120);
    expect(pair.postmaster('n2') === postmaster, 'the server was restarted');
    return 'A monitor completes the promotion, without a restart.';
  },
};

export const cases: readonly ServersCase[] = [onServers, slowArchive];
