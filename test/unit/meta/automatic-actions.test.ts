import { existsSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { jobs } from '../../../bootstrap/services/jobs.ts';
import type { Runner } from '../../../meta/automatic/action.ts';
import { automaticActions, findMeasurement, listOptionalActions } from '../../../meta/automatic/actions.ts';
import { formatTurnedOff } from '../../../meta/automatic/turn-off.ts';
import { startActing } from '../../../watcher/actor.ts';
import { startMeasuring, type MeasureContext } from '../../../watcher/measurer.ts';
import { obeyTurnOff } from '../../../watcher/publisher.ts';
import { createStandingSession } from '../../../watcher/standing-session.ts';
import { createWatcherTasks } from '../../../watcher/tasks.ts';
import { aView, primary, standby } from '../operate/roles/pretend-view.ts';

const root = join(import.meta.dirname, '../../..');
const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const refuse = (): Promise<never> => Promise.reject(new Error('this test starts nothing'));
const context = { exec: refuse, readRegion: refuse, log: () => undefined, signal: new AbortController().signal };
const options = {
  resource: 'pg',
  reportOnly: false,
  powerOn: true,
  warmStandby: true,
  keepConnections: false,
  storageLimit: 30,
};
const { loops, actors, measurers } = createWatcherTasks(context, createStandingSession(), options);

const listChanges = (runner: Runner): readonly string[] =>
  automaticActions.flatMap(([name, { by, topics }]) => (by.includes(runner) && topics === undefined ? name : []));

const withTurnedOff = (...names: readonly string[]) =>
  ({
    ...context,
    node: 'db1',
    view: { ...aView({ nodes: [primary('db1'), standby('db2')] }), meta: formatTurnedOff(names) },
  }) as unknown as MeasureContext;

describe('the declarations of the automatic actions', () => {
  it('are those of the watcher’s tasks', () => {
    expect([...new Set([...loops, ...actors].flatMap(({ actions }) => actions))].toSorted()).toEqual(
      listChanges('watcher').toSorted(),
    );
  });

  it('have each job that bootstrap installs', () => {
    expect(listChanges('job')).toEqual(
      expect.arrayContaining(jobs.flatMap(({ key }) => (key === 'watcher' ? [] : key))),
    );
  });

  it('have each topic that a node or a site measures', async () => {
    const { createSiteServerMeter } = await import('../../../sites/status/collect/server.ts');
    const stalled = { storage: { state: 'stalled', seconds: 99, limitSeconds: 30 } };
    const ofSite = Object.keys(await createSiteServerMeter()({ spec: {} } as never, stalled as never));
    const topics = new Set([...measurers.map(({ topic }) => topic.name), ...ofSite]);
    expect([...topics].toSorted()).toEqual(automaticActions.flatMap(([, action]) => action.topics ?? []).toSorted());
  });

  it('link to pages that exist', () => {
    expect(automaticActions.filter(([, { page }]) => !existsSync(join(root, 'docs', page.replace(/#.*/, ''))))).toEqual(
      [],
    );
  });
});

describe('the key turn_off', () => {
  it.each([
    ['watcher', 'watcher'],
    ['agent', 'agent'],
    ['watch', 'sites'],
  ] as const)('has no name that the %s ignores', (runner, folder) => {
    const sources = globSync(`${folder}/**/*.ts`, { cwd: root })
      .map(read)
      .filter((text) => text.includes('isTurnedOff'));
    const ofActors = runner === 'watcher' ? actors.flatMap(({ actions }) => (actions.length === 1 ? actions : [])) : [];
    const isObeyed = (name: string): boolean =>
      ofActors.some((one) => one === name) || sources.some((text) => text.includes(`'${name}'`));
    expect(listOptionalActions(runner).filter((name) => listChanges(runner).includes(name) && !isObeyed(name))).toEqual(
      [],
    );
  });

  it.each([
    [[], 'act'],
    [['start_backup'], 'act'],
    [['a_later_name', 'restore_counters'], 'withdraw'],
  ])('with %j, the task of the counters must %s', (names, expected) => {
    const calls: string[] = [];
    const note = (call: string) => () => Promise.resolve(calls.push(call));
    const actor = {
      topic: { name: 'counters' },
      intervalMs: 1,
      limitMs: 1,
      act: note('act'),
      withdraw: note('withdraw'),
    };
    startActing({ ...actor, actions: ['restore_counters'] }, () => 0).advance(withTurnedOff(...names));
    expect(calls).toEqual([expected]);
  });

  it.each(measurers)('makes the topic $topic.name unknown', async (measurer) => {
    const name = findMeasurement(measurer.topic.name) ?? '';
    const { advance, readEntry } = startMeasuring(obeyTurnOff(measurer), () => 0);
    advance(withTurnedOff(name));
    await new Promise(setImmediate);
    expect(readEntry()).toMatchObject({ failure: `the key turn_off has ${name}` });
  });
});
