import { describe, expect, it } from '@jest/globals';
import { listWantedRules, parseBarrierRules } from '../../../../lib/host/network/routing-rules.ts';
import type { Exec } from '../../../../lib/host/processes/exec.ts';
import { pairSchema } from '../../../../sites/config/schema.ts';
import { openTable } from '../../../../sites/gate/gate.ts';
import { removeGuardAndBarrier } from '../../../../sites/gate/guard-unit.ts';
import { isGateLeased } from '../../../../sites/gate/record.ts';
import { aGlobalFile } from '../pretend-sites.ts';

type Call = Readonly<{ ms?: number; code?: number }>;

/** Opens the table for 3 s, with these calls of nft. Returns what each call did. */
async function open(...calls: readonly Call[]): Promise<readonly unknown[]> {
  const done: string[] = [];
  let nowMs = 0;
  const exec: Exec = ({ argv }) => {
    const { ms = 0, code = 0 } = calls[done.length] ?? {};
    const text = argv.join(' ');
    nowMs += ms;
    done.push(`${text.includes('delete table') ? 'new, ' : ''}${/timeout (\d+ms)/.exec(text)?.[1] ?? 'closed'}`);
    return Promise.resolve({ code, stdout: '', stderr: 'No buffer space available' });
  };
  const isOpen = await openTable(
    { exec, spec: pairSchema.parse(aGlobalFile), site: 'first' },
    () => 3000,
    () => nowMs,
  );
  return [isOpen, ...done];
}

describe('the table of a site with a lease', () => {
  it('is created open after a flush', async () => {
    expect(await open({ code: 1 })).toEqual([true, '3000ms', 'new, 3000ms']);
  });
  it('gets a shorter timeout after a slow call, and stays open', async () => {
    expect(await open({ ms: 600 }, { ms: 600 })).toEqual([true, '3000ms', '1800ms']);
  });
  it('is closed if the call outlasts the lease', async () => {
    expect(await open({ ms: 4000 })).toEqual([false, '3000ms', 'new, closed']);
  });
  it('reports why nft fails', async () => {
    await expect(open({ code: 1 }, { code: 1 })).rejects.toThrow('No buffer space');
  });
});

it.each([
  [null, false],
  [2000, true],
  [1000, false],
])('at 1000 ms, a gate that is open until %s has a lease: %s', (untilMs, isLeased) => {
  expect(isGateLeased(JSON.stringify({ open: true, untilMs }), 1000)).toBe(isLeased);
});

it.each([0, 5])('a removal stops the guard only when that raises no barrier; the stop exits with %i', async (code) => {
  const done: string[] = [];
  const exec: Exec = ({ argv }) => {
    done.push(argv.join(' '));
    return Promise.resolve({ code: argv[1] === 'stop' ? code : 0, stdout: '', stderr: '' });
  };
  await removeGuardAndBarrier(exec, (path) => void done.push(`remove ${path}`));
  expect(done.slice(0, 3)).toEqual([
    'remove /run/systemd/system/cfha-global-guard.service',
    'systemctl daemon-reload',
    'systemctl stop cfha-global-guard.service',
  ]);
});

it.each([' ', ''])('the barrier is found among other routing rules, with "%s" after a range of users', (space) => {
  const listing = `0:\tfrom all lookup local
1:\tfrom all to 10.0.0.2 ipproto tcp sport 5432 goto 3
1:\tfrom all to 10.0.0.9 ipproto tcp sport 80 goto 30
2:\tfrom all fwmark 0x1 blackhole
2:\tfrom all uidrange 26-26${space}ipproto tcp sport 5432 blackhole
3:\tfrom all nop
32766:\tfrom all lookup main\n`;
  const wanted = listWantedRules({ port: 5432, uid: 26, always: ['10.0.0.2'] }, '-4', true);
  expect(parseBarrierRules(listing)).toEqual(wanted.toReversed());
});
