import { readFileSync } from 'node:fs';
import { describe, expect, it } from '@jest/globals';
import { takeSnapshot, calculateWaitDeadline, type ActionCache } from '../../../../agent/look/look.ts';
import type { NodeInterface } from '../../../../agent/loop.ts';
import type { Snapshot } from '../../../../agent/snapshot.ts';
import { startFirstSnapshot } from '../../../../agent/node-interface.ts';
import { monotonicMs } from '../../../../lib/host/clock.ts';
import type { Exec, Result } from '../../../../lib/host/processes/exec.ts';
import type { ActionContext } from '../../../../agent/context.ts';
import { aCall } from '../pretend-region.ts';

const region = readFileSync(new URL('../../../recordings/cibadmin/2.1.5/region.xml', import.meta.url), 'utf8');
const nowhere = '/no/such/data';

/**
 * A monitor without a server, in a cluster that answers with a recorded CIB. `queries`: the commands that it has run.
 */
function aMonitor(answer: Partial<Result> = {}) {
  const queries: string[] = [];
  const exec: Exec = ({ argv }) => {
    queries.push(argv.join(' '));
    return Promise.resolve({ stdout: region, stderr: '', code: 0, ...answer });
  };
  const { parameters, ...call } = aCall();
  const site: ActionContext = {
    action: 'monitor',
    call: { ...call, parameters: { ...parameters, pgdata: nowhere, tmpdir: nowhere } },
    user: { name: 'postgres', uid: 101, gid: 101, home: nowhere },
    exec,
    deadline: monotonicMs() + 10_000,
  };
  return { queries, site };
}

const empty: ActionCache = { cluster: undefined, clusterFailure: undefined, isClusterRead: false, lastStepMs: 0 };

it('the wait limit restarts after each step of a background job, and an action has one deadline', () => {
  const site = { deadline: 900_000, maxWaitMs: 55_000 } as ActionContext;
  expect(calculateWaitDeadline(site, { lastStepMs: 400_000 })).toBe(455_000);
  expect(calculateWaitDeadline({ deadline: 55_000 } as ActionContext, { lastStepMs: 40_000 })).toBe(55_000);
});

describe('the query of the CIB', () => {
  const answered = (answer: Result | undefined) => ({ read: () => Promise.resolve(answer), discard: () => undefined });

  it('is not repeated if it was prefetched, and serves only the first look', async () => {
    const { queries, site } = aMonitor();
    const memory = { ...empty };
    const started = { ...site, prefetched: answered({ stdout: region, stderr: '', code: 0 }) };
    const { cluster } = await takeSnapshot(started, memory);
    expect(Object.keys(cluster?.nodes ?? {}).length).toBeGreaterThan(1);
    expect(queries).toEqual([]);

    memory.isClusterRead = false; // as after a wait for the other members
    await takeSnapshot(started, memory);
    expect(queries).toEqual(['cibadmin --query']);
  });

  it('is repeated if the prefetched one failed', async () => {
    const { queries, site } = aMonitor();
    const { cluster } = await takeSnapshot({ ...site, prefetched: answered(undefined) }, { ...empty });
    expect(cluster).toBeDefined();
    expect(queries).toEqual(['cibadmin --query']);
  });

  it('is run by the look if it was not prefetched', async () => {
    const { queries, site } = aMonitor();
    await takeSnapshot(site, { ...empty });
    expect(queries).toEqual(['cibadmin --query']);
  });

  it('returns its error as the cluster failure', async () => {
    const { site } = aMonitor({ stdout: '', stderr: 'Could not connect to the CIB: Connection refused', code: 102 });
    const { cluster, clusterFailure } = await takeSnapshot(site, { ...empty });
    expect(cluster).toBeUndefined();
    expect(clusterFailure).toContain('Connection refused');
  });
});

describe('a world whose first look has started', () => {
  const world = (look: NodeInterface['look']) =>
    startFirstSnapshot({ look, act: () => Promise.resolve(undefined), report: () => undefined });

  it('returns the first look once', async () => {
    let looks = 0;
    const started = world(() => Promise.resolve({ nowMs: ++looks } as Snapshot));
    expect(looks).toBe(1);
    expect([(await started.look()).nowMs, (await started.look()).nowMs]).toEqual([1, 2]);
  });

  it('reports an error only to the caller of the look', async () => {
    const started = world(() => Promise.reject(new Error('no such place')));
    await new Promise(setImmediate);
    await expect(started.look()).rejects.toThrow('no such place');
  });
});
