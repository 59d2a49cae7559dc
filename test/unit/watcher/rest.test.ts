import { setImmediate as settle } from 'node:timers/promises';
import { describe, expect, it } from '@jest/globals';
import * as z from 'zod';
import type { Exec } from '../../../lib/host/processes/exec.ts';
import { wakeNodes } from '../../../status/collect/attention.ts';
import { encodeEntries } from '../../../status/collect/measurements.ts';
import { findMaxAgeSeconds } from '../../../status/facts/topic.ts';
import { createAttention } from '../../../watcher/attention.ts';
import { startMeasuring, type MeasureContext } from '../../../watcher/measurer.ts';
import { aView, primary, standby } from '../operate/roles/pretend-view.ts';

describe('a topic that rests', () => {
  function start(measure: () => Promise<unknown>, restMs = 60_000) {
    let nowMs = 0;
    const times: number[] = [];
    const topic = { name: 't', subject: 'it', schema: z.unknown() };
    const noted = () => (times.push(nowMs / 1000), measure());
    const measuring = startMeasuring({ topic, intervalMs: 5000, limitMs: 10_000, restMs, measure: noted }, () => nowMs);
    const pass = async (seconds: number, isResting: boolean) => {
      for (let n = 0; n < seconds; n++, nowMs += 1000) {
        measuring.advance({ view: aView(), node: 'db2' } as MeasureContext, isResting);
        await settle();
      }
    };
    return { ...measuring, times, pass, suspend: (seconds: number) => (nowMs += seconds * 1000) };
  }

  it('is measured once a minute, at once when a status asks, and states its age', async () => {
    const { times, pass, readEntry, isBehind } = start(() => Promise.resolve(1));
    await pass(100, true);
    expect([readEntry(true), isBehind()]).toEqual([{ value: 1, within: 70 }, true]);
    await pass(7, false);
    expect([readEntry(false), isBehind()]).toEqual([{ value: 1, within: 15 }, false]);
    expect(times).toEqual([0, 60, 100, 105]);
  });

  it('keeps the short interval if it triggers an action, or has failed', async () => {
    for (const one of [start(() => Promise.resolve(1), 5000), start(() => Promise.reject(new Error('EIO')))]) {
      await one.pass(11, true);
      expect([one.times, one.isBehind()]).toEqual([[0, 5, 10], false]);
    }
  });

  it('is as old as a rest until each of its parts is renewed', async () => {
    const { pass, readEntry } = start(() => Promise.resolve({ turns: 3 }));
    await pass(30, true);
    await pass(10, false);
    expect(findMaxAgeSeconds(readEntry())).toBe(210);
    await pass(1, false);
    expect(findMaxAgeSeconds(readEntry())).toBe(45);
  });

  it('is measured again after a suspension, and keeps no status waiting while it hangs', async () => {
    let calls = 0;
    const one = start(() => (++calls === 1 ? Promise.resolve(1) : new Promise(() => undefined)));
    await one.pass(10, true);
    one.suspend(20);
    await one.pass(1, true);
    expect([one.times, one.readEntry(true)]).toEqual([[0, 30], {}]);
    await one.pass(11, false);
    expect(one.isBehind()).toBe(false);
  });
});

describe('a node', () => {
  it('rests except after a change of roles, for five minutes after a question, and among several standbys', () => {
    let nowMs = 0;
    const { follow, mayRest } = createAttention(() => nowMs);
    const look = (seconds: number, asked: number[], view = aView()) => {
      nowMs = seconds * 1000;
      follow(view, asked);
      return mayRest();
    };
    expect([look(0, []), look(15, [])]).toEqual([false, true]);
    expect([look(20, [7]), look(319, [7]), look(320, [7]), look(321, [])]).toEqual([false, false, true, true]);
    const three = aView({ nodes: [primary('db1'), standby('db2'), standby('db3')] });
    expect([look(400, [], three), look(900, [], three)]).toEqual([false, false]);
  });
});

describe('the status', () => {
  /** `paces`: what db1 publishes at each reading; the last one stays. */
  async function wake(paces: (string | undefined)[], askedAgoMs?: number) {
    let [asks, readings] = [0, 0];
    const exec: Exec = ({ argv }) => {
      const answer = (value: string) =>
        Promise.resolve({ code: 0, stdout: value && `name="n" host="db1" value="${value}"\n`, stderr: '' });
      if (argv.includes('--private')) return (asks++, answer(''));
      if (argv.includes('--name=cfha-asked'))
        return answer(askedAgoMs === undefined ? '' : String(Date.now() - askedAgoMs));
      const value = paces[Math.min(readings++, paces.length - 1)];
      return answer(encodeEntries(value === undefined ? {} : { pace: { value } }));
    };
    await wakeNodes(exec, () => readings * 500);
    return { asks, readings };
  }

  it.each<[string, (string | undefined)[], number | undefined, number, number]>([
    ['waits until a resting node has measured', ['resting', 'resting', 'attentive'], 1000, 1, 3],
    ['does not wait long for a node that keeps resting', ['resting'], undefined, 1, 5],
    ['writes nothing soon after a question', ['attentive'], 60_000, 0, 1],
    ['renews the question before the nodes rest again', ['attentive'], 250_000, 1, 1],
    ['trusts no question from the future', ['attentive'], -3_600_000, 1, 1],
    ['does not ask a node without a pace', [undefined], undefined, 0, 1],
  ])('%s', async (...[, paces, askedAgoMs, asks, readings]) => {
    expect(await wake(paces, askedAgoMs)).toEqual({ asks, readings });
  });
});
