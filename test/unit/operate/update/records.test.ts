// The record of a procedure: what cfha 1.0.0 has written after each step, what this cfha writes, and what bootstrap
// makes of both.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { findUnfinishedProcedure, lockIdleNodes } from '../../../../bootstrap/engine/procedure-guard.ts';
import { procedureFile } from '../../../../lib/node/procedure/record.ts';
import type { Connections } from '../../../../lib/host/connections.ts';
import { planProcedure, type ProcedureRequest } from '../../../../operate/update/plan.ts';
import { listRemainingSteps, runRemainingSteps } from '../../../../operate/update/procedure.ts';
import { dataAnswers, parseWrittenRecord } from './pretend-region.ts';
import { aFile, aSpec } from '../../bootstrap/pretend-hosts.ts';
import { accept, earlyRollback, major, majorRollback, restore, restoreRollback, rolling } from './recorded-steps.ts';
import type { RecordedSteps } from './recorded-steps.ts';
import { restoreTo } from '../../../../backup/restore-region/steps.ts';

const cib = readFileSync(join(import.meta.dirname, '../../../recordings/cibadmin/2.1.5/region.xml'), 'utf8');
const controlData = `Database system identifier: 7
Database cluster state: shut down
Latest checkpoint location: 0/1000028
Latest checkpoint's TimeLineID: 1
Minimum recovery ending location: 0/0
Min recovery ending loc's timeline: 0
wal_log_hints setting: on
Bytes per WAL segment: 16777216
WAL block size: 8192`;

const outputs = [
  ['/pg_controldata', controlData],
  ['--plan', JSON.stringify({ backup: 'B', bytes: 1, tablespaces: [] })],
  ...[...dataAnswers].map(([name, answer]) => [name, JSON.stringify({ answer })] as const),
] as const;

/** A running region whose nodes have these records. For `pg_ctl status`, no server runs. */
function aRegion(files: Record<string, string>, cluster = cib) {
  const answers = [...outputs, ['cibadmin', cluster]] as const;
  const answer = (node: string, argv: readonly string[], input: string): string => {
    if (argv.includes('write-record')) files[node] = parseWrittenRecord(input);
    if (argv.at(-1) === procedureFile) return argv[0] === 'rm' ? (files[node] = '') : (files[node] ?? '');
    return answers.find(([word]) => argv.some((one) => one.endsWith(word)))?.[1] ?? '';
  };
  const locks = new Set<string>();
  const hosts: Connections = {
    names: ['db1', 'db2'],
    run: (node, { argv, input = '' }) =>
      Promise.resolve({ code: argv.includes('status') ? 3 : 0, stdout: answer(node, argv, input), stderr: '' }),
    hold: (node) => {
      locks.add(node);
      return Promise.resolve({
        write: () => undefined,
        readOutput: () => '',
        waitForLine: () => Promise.resolve(true),
        ended: new Promise(() => undefined),
        release: () => Promise.resolve(void locks.delete(node)),
      });
    },
    close: () => Promise.resolve(),
  };
  const spec = aSpec({ postgres: { ...aFile.postgres, archive: { directory: '/srv/wal' } } });
  return { spec, hosts, report: () => undefined, files, locks };
}

const installation = (version: number) => ({
  data: `/pg/${version}/main`,
  bindir: `/usr/lib/postgresql/${version}/bin`,
});
const start = {
  stamp: '20261201T101500Z',
  primary: 'db1',
  promotions: '00000001,',
  from: installation(15),
  target: [],
};
const starts = {
  rolling: { ...start, kind: 'rolling update', successor: 'db2', to: installation(15) },
  major: { ...start, kind: 'major upgrade', successor: 'db2', to: installation(17) },
  restore: { ...start, kind: 'restore', successor: 'db1', to: installation(15), target: ['--to=latest'] },
};
const requests = {
  rolling: { command: 'true', reboot: true, switchBack: true },
  major: { isMajor: true },
  restore: { restore: restoreTo(['--to=latest']) },
};
type Kind = keyof typeof starts;

const texts = (steps: RecordedSteps) => steps.map(([, text]) => text);
const ids = (steps: RecordedSteps) => steps.map(([id]) => id);

/** A region with the record that cfha 1.0.0 has written after these steps. */
const afterSteps = (kind: Kind, done: RecordedSteps, undone?: RecordedSteps) =>
  aRegion({ db1: JSON.stringify({ ...starts[kind], done: texts(done), undone: undone && texts(undone) }) });

async function listRemainingIds(region: ReturnType<typeof aRegion>, request: ProcedureRequest) {
  const { procedure, steps } = await planProcedure(region, request);
  return listRemainingSteps(procedure, steps).map(({ id }) => id);
}

/**
 * Runs the plan with steps that do nothing, and is killed before the second one. Returns the ids of the steps that have
 * run.
 */
async function runOneStep(region: ReturnType<typeof aRegion>, request: ProcedureRequest): Promise<readonly string[]> {
  const plan = await planProcedure(region, request);
  const [ran, killed] = [[] as string[], new Error('killed')];
  const run = (id: string) => (ran.length > 0 ? Promise.reject(killed) : Promise.resolve(ran.push(id)));
  const steps = plan.steps.map((step) => ({ ...step, run: () => run(step.id) }));
  await runRemainingSteps(region, { ...plan, steps }).catch((error: unknown) => expect(error).toBe(killed));
  return ran;
}

const judge = async ({ hosts }: ReturnType<typeof aRegion>, replaced?: string) =>
  findUnfinishedProcedure(hosts, { replaced }, ['db1', 'db2']);

const runs: readonly (readonly [string, Kind, ProcedureRequest, RecordedSteps, before: RecordedSteps])[] = [
  ['a rolling update', 'rolling', {}, rolling, []],
  ['a major upgrade', 'major', {}, major, []],
  ['a restore', 'restore', {}, restore, []],
  ['--accept of a major upgrade', 'major', { accept: true }, accept, major],
  ['--accept of a restore', 'restore', { accept: true }, accept, restore],
  ['--back of a major upgrade', 'major', { back: true }, majorRollback, major],
  ['--back of a restore', 'restore', { back: true }, restoreRollback, restore],
  ['--back before the last check', 'major', { back: true }, earlyRollback, major.slice(0, 2)],
];

it.each(['rolling', 'restore'] as const)('cfha upgrade-postgres leaves an unfinished %s alone', async (kind) => {
  const planned = planProcedure(afterSteps(kind, []), { isMajor: true, back: true });
  await expect(planned).rejects.toThrow('is unfinished. Continue it with cfha');
});

describe.each(runs)('%s', (...[, kind, options, steps, before]) => {
  const request = { ...requests[kind], ...options };
  const killedAfter = (count: number) =>
    options.back === true
      ? afterSteps(kind, before, steps.slice(0, count))
      : afterSteps(kind, [...before, ...steps.slice(0, count)]);

  // Before these steps have finished, a procedure starts over: see continuation.test.ts.
  const first = before.length > 0 ? 0 : { rolling: 1, major: 3, restore: 3 }[kind];

  it.each([...steps.keys()].slice(first))(
    'that cfha 1.0.0 has left after %d steps runs each other step once',
    async (count) => {
      const region = killedAfter(count);
      const left = ids(steps).slice(count);
      // The statistics end after the clones, and cfha 1.0.0 has collected them before.
      for (const id of left.toSorted((a, b) => Number(a === 'analyze') - Number(b === 'analyze'))) {
        const isAllowed = options.accept === true;
        expect((await judge(region))?.code).toBe(isAllowed ? undefined : 'PROCEDURE_UNFINISHED');
        expect(await runOneStep(region, request)).toEqual([id]);
      }
      expect(await judge(region)).toBeUndefined();
      expect(region.files['db1'] !== '').toBe(steps === major || steps === restore);
    },
  );
});

describe.each([
  ['major', major, majorRollback],
  ['restore', restore, restoreRollback],
] as const)('the record of cfha 1.0.0: %s', (kind, steps, rollback) => {
  it.each([...steps.keys(), steps.length])(
    'after %d steps knows whether --back must return the data',
    async (count) => {
      const remaining = await listRemainingIds(afterSteps(kind, steps.slice(0, count)), {
        ...requests[kind],
        back: true,
      });
      expect(remaining).toEqual(ids(count < 3 ? earlyRollback : rollback));
    },
  );

  it.each([...steps.keys()])('after %d steps refuses --accept', async (count) => {
    const planned = planProcedure(afterSteps(kind, steps.slice(0, count)), { ...requests[kind], accept: true });
    await expect(planned).rejects.toThrow('is unfinished. Continue it without --accept');
  });

  it('refuses --back once --accept has started', async () => {
    const planned = planProcedure(afterSteps(kind, [...steps, ...accept.slice(0, 1)]), {
      ...requests[kind],
      back: true,
    });
    await expect(planned).rejects.toThrow('the removal of the former data has started');
  });
});

describe('a record', () => {
  it('is found and continued on its node, after the nodes were listed in another order', async () => {
    const region = aRegion({ db2: afterSteps('major', major.slice(0, 3)).files['db1'] ?? '' });
    expect(await runOneStep(region, requests.major)).toEqual(['upgrade']);
    expect(await judge(region)).toMatchObject({ code: 'PROCEDURE_UNFINISHED', host: 'db2' });
    expect(Object.keys(region.files)).toEqual(['db2']);
  });

  it.each([
    ['an unknown text', JSON.stringify({ ...starts.major, done: ['do something else'] })],
    ['a later format', JSON.stringify({ ...starts.major, format: 3, done: [] })],
    ['half of its text', '{"kind": "maj'],
  ])('with %s is refused', async (_, text) => {
    await expect(planProcedure(aRegion({ db1: text }), { back: true })).rejects.toThrow('on db1 is damaged');
    expect(await judge(aRegion({ db1: text }))).toMatchObject({ code: 'PROCEDURE_UNREADABLE' });
  });

  it('keeps the values of --set until a later run names others', async () => {
    const region = afterSteps('major', major.slice(0, 3));
    await runOneStep(region, { ...requests.major, settings: { work_mem: 'a=b' } });
    expect((await planProcedure(region, requests.major)).procedure.settings).toEqual(['work_mem=a=b']);
    expect((await planProcedure(region, { ...requests.major, settings: { jit: 'off' } })).procedure.settings).toEqual([
      'jit=off',
    ]);
  });

  it('refuses an option that would reboot a node which is back in the cluster', async () => {
    const done = rolling.slice(0, 6).filter(([id]) => id !== 'reboot:db2');
    await expect(planProcedure(afterSteps('rolling', done), requests.rolling)).rejects.toThrow(
      'too late to reboot db2',
    );
  });
});

describe('bootstrap', () => {
  it('names the command that continues', async () => {
    expect(await judge(afterSteps('restore', []))).toMatchObject({
      command: 'cfha backup restore-region REGION.yaml --to=latest',
    });
    expect(await judge(afterSteps('major', major, []))).toMatchObject({
      command: 'cfha upgrade-postgres REGION.yaml --back',
    });
  });

  it('may replace a node only once the region runs again', async () => {
    const started = ids(major).indexOf('start-region') + 1;
    expect(await judge(afterSteps('major', major.slice(0, started)), 'db1')).toBeUndefined();
    expect(await judge(afterSteps('major', major.slice(0, started - 1)), 'db1')).toBeDefined();
    expect(await judge(afterSteps('major', major, majorRollback.slice(0, 1)), 'db1')).toBeDefined();
  });

  it('does not remove the node with the record of an upgrade that awaits --accept', async () => {
    const { hosts } = afterSteps('major', major);
    const remove = (node: string) =>
      findUnfinishedProcedure(hosts, { replaced: undefined, removed: [node] }, ['db1', 'db2']);
    expect(await remove('DB1=192.0.2.11')).toMatchObject({ command: 'cfha upgrade-postgres REGION.yaml --accept' });
    expect(await remove('db2')).toBeUndefined();
  });

  it('releases the nodes when it is refused', async () => {
    const { hosts, locks } = afterSteps('rolling', []);
    const lock = await lockIdleNodes(hosts, { replaced: undefined }, ['db1', 'db2']);
    expect([lock, locks.size]).toMatchObject([{ code: 'PROCEDURE_UNFINISHED' }, 0]);
  });
});

it('an interrupted restore to a relative time continues to the time of its first run', async () => {
  const [target, typedTarget] = [['--to=2026-12-01 10:05:00+00'], ['--to=10 minutes ago']];
  const record = {
    ...starts.restore,
    format: 2,
    target,
    typedTarget,
    settings: [],
    finished: ids(restore).slice(0, 1),
  };
  const plan = (typed: readonly string[], awaitsAccept = false) =>
    planProcedure(aRegion({ db1: JSON.stringify({ ...record, awaitsAccept }) }), {
      restore: restoreTo(['--to=2026-12-01 10:30:00+00'], typed),
    });
  expect((await plan(typedTarget)).procedure.target).toEqual(target);
  await expect(plan(['--to=5 minutes ago'])).rejects.toThrow('10:05:00+00 is unfinished');
  await expect(plan(typedTarget, true)).rejects.toThrow('10:05:00+00 is unfinished');
});

describe('after a change of the nodes', () => {
  const awaiting = (keys: object = {}) => ({ db2: JSON.stringify({ ...starts.major, done: texts(major), ...keys }) });
  const clone = /<clone id="([^"]+)"/.exec(cib)?.[1] ?? '';
  const ban = `<rsc_location id="cfha-node-change-db2" rsc="${clone}" node="db2" score="-INFINITY"/>`;
  const third = cib.replace('</nodes>', '<node id="3" uname="db3"/>$&').replace('"db1 db2"', '"db1 db2 db3"');

  it.each([
    ['db1, db2, db3, but the region file has db1, db2', third],
    ['has not finished adding or removing db2', cib.replace('</constraints>', `${ban}$&`)],
  ])('no procedure starts, continues or goes back: %s', async (text, cluster) => {
    await expect(planProcedure(aRegion({}, cluster), requests.restore)).rejects.toThrow(text);
    await expect(planProcedure(aRegion(awaiting({ done: [] }), cluster), requests.major)).rejects.toThrow(text);
    await expect(planProcedure(aRegion(awaiting(), cluster), { ...requests.major, back: true })).rejects.toThrow(text);
  });

  it('--back needs the former data, which a new machine lacks', async () => {
    const region = aRegion(awaiting());
    const run: Connections['run'] = (node, command) =>
      command.input?.includes('/pg/15/main.cfha-former') === true
        ? Promise.resolve({ code: 0, stdout: '{"answer":false}', stderr: '' })
        : region.hosts.run(node, command);
    const planned = planProcedure({ ...region, hosts: { ...region.hosts, run } }, { ...requests.major, back: true });
    await expect(planned).rejects.toThrow('db1 no longer has /pg/15/main.cfha-former');
  });

  it('--back needs the former primary as a node that may be promoted', async () => {
    await expect(
      planProcedure(aRegion(awaiting({ primary: 'db0' })), { ...requests.major, back: true }),
    ).rejects.toThrow('needs db0');
    const meta = '<meta_attributes id="roles"><nvpair name="cfha-readers" value="db1"/></meta_attributes>';
    const cluster = cib.replace(/<primitive [^>]*pgsql"[^>]*>/, `$&${meta}`);
    await expect(planProcedure(aRegion(awaiting(), cluster), { ...requests.major, back: true })).rejects.toThrow(
      'is a reader now',
    );
  });
});
