import { spawnSync } from 'node:child_process';
import { describe, expect, it, test } from '@jest/globals';
import { selectDrills } from '../../../verify/drills/series.ts';
import { regionDrills, findUntestedFencingWarning } from '../../../verify/region/drills/order.ts';
import type { RegionDrill, RegionBaseline } from '../../../verify/region/drill.ts';
import { judgeDrill, type GapAndLossLimits, type DrillMeasurements } from '../../../verify/drills/result.ts';
import { isPrimaryInAnyCib, findRegionProblems } from '../../../verify/region/observation.ts';
import { joinUndoScripts } from '../../../verify/drills/undo.ts';
import { aView, primary, standby } from '../operate/roles/pretend-view.ts';
import { playScript } from './step-script.ts';
import { aBaseline } from './pretend-nodes.ts';

function aSituation(changes: Partial<RegionBaseline> = {}): RegionBaseline {
  return { ...aBaseline(), ...changes };
}

function drill(name: string): RegionDrill {
  const found = regionDrills.find((one) => one.name === name);
  if (found === undefined) throw new Error(`no drill ${name}`);
  return found;
}

const baseline = aSituation();

describe('the drills of a region', () => {
  it('are made for the situation that the facts describe', () => {
    expect([baseline.primary, baseline.standbys, baseline.mode, baseline.macs['db2']]).toEqual([
      'db1',
      ['db2'],
      'async',
      '02:77:00:00:00:0c',
    ]);
    expect(baseline.archive).toEqual({ configured: true, restoreCommand: 'cp /archive/%f %p' });
  });

  it('test fencing before all drills that rely on it', () => {
    const names = regionDrills.map(({ name }) => name);
    expect(new Set(names).size).toBe(20);
    for (const later of ['crash', 'freeze', 'power', 'partition', 'panic', 'disk'])
      expect(names.indexOf(later)).toBeGreaterThan(names.indexOf('fence'));
  });

  it('come with a warning if they lose a node, and the drill fence is not selected', () => {
    const warn = (...names: string[]) =>
      findUntestedFencingWarning(regionDrills.filter(({ name }) => names.includes(name)));
    expect(warn('switchover', 'power', 'partition')).toMatch(
      /^power, partition will use fencing .* Add fence to --only/,
    );
    expect([warn('fence', 'power'), warn('switchover', 'crash')]).toEqual([undefined, undefined]);
  });

  it('are selected by name, in that order; an unknown name is returned', () => {
    const wanted = selectDrills(regionDrills, ['crash', 'switchover']);
    expect('unknown' in wanted ? wanted : wanted.map(({ name }) => name)).toEqual(['switchover', 'crash']);
    expect(selectDrills(regionDrills, ['crush'])).toEqual({ unknown: 'crush' });
  });

  const scripts = regionDrills.flatMap((one) => [
    ...one
      .steps(baseline)
      .flatMap((step) =>
        'script' in step && typeof step.script === 'string' ? [[one.name, step.says, step.script] as const] : [],
      ),
    ...[...joinUndoScripts(one.undo(baseline))].map(([on, script]) => [one.name, `undo on ${on}`, script] as const),
  ]);
  test.each(scripts)('%s: the script of the step “%s” has valid shell syntax', (_name, _says, script) => {
    expect(spawnSync('sh', ['-n'], { input: `${script}\n`, encoding: 'utf8' })).toMatchObject({
      status: 0,
      stderr: '',
    });
  });

  test.each(
    regionDrills.filter(
      ({ name }) => !['replication', 'archive', 'agent', 'crash', 'stop', 'panic', 'reboot'].includes(name),
    ),
  )('$name has an undo script', (one) => {
    expect(joinUndoScripts(one.undo(baseline)).size).toBeGreaterThan(0);
  });

  it('shut a standby down before the first fencing, and compare the fence device’s report', () => {
    const names = drill('fence')
      .steps(baseline)
      .map((step) => (step.do === 'healthy' ? step.do : 'says' in step ? step.says : ''));
    expect(names.slice(0, 6)).toEqual([
      'db2 shuts down',
      'db2 does not answer',
      'the fence device fencing reports db2’s machine as off',
      'the fence device fencing switches db2 on',
      'db2 has rebooted',
      'healthy',
    ]);
  });

  const agent = (codes: Readonly<Record<string, number>>) =>
    `fence_x() { case $(cat) in ${Object.entries(codes)
      .map(([node, code]) => `*port=*${node}*) return ${code} ;;`)
      .join(' ')} esac; }; timeout() { shift; "$@"; }`;
  /** Runs the script of a step of the drill `fence`, with a fence agent that exits with these codes. */
  const runStep = async (start: string, codes: Readonly<Record<string, number>>) => {
    const step = drill('fence')
      .steps(baseline)
      .find((one) => one.do === 'run' && one.says.startsWith(start));
    if (step?.do !== 'run') throw new Error(`no step ${start}`);
    return playScript(step.script, (line) => `${agent(codes)}\n${line.replaceAll(/\bfence_\w+/g, 'fence_x')}`);
  };
  test.each([
    ['reports the standby as off', { db1: 0, db2: 2 }, 0, ''],
    ['reports the machine of the node that asks as off', { db1: 2, db2: 0 }, 1, 'swapped'],
    ['reports both machines as on', { db1: 0, db2: 0 }, 1, 'names another machine'],
    ['does not answer', { db1: 1, db2: 1 }, 1, 'names another machine'],
  ] as const)('a fence device that %s', async (_, codes, status, says) => {
    const ran = await runStep('the fence device fencing reports', codes);
    expect([ran.code, ran.stdout]).toEqual([status, says === '' ? '' : expect.stringContaining(says)]);
  });

  test.each([
    ['switches it on', { db1: 0, db2: 0 }, 0, ''],
    ['reports success and does nothing', { db1: 0, db2: 2 }, 1, 'switch it on by hand'],
    ['does not answer', { db1: 1, db2: 1 }, 1, 'switch it on by hand'],
  ] as const)('a fence device that must switch the standby on, and %s', async (_, codes, status, says) => {
    const ran = await runStep('the fence device fencing switches', codes);
    expect([ran.code, ran.stdout]).toEqual([status, says === '' ? '' : expect.stringContaining(says)]);
  });

  it('fence the standby first and wait for its reboot, so that a wrong map is found before the primary is fenced', () => {
    const steps = drill('fence').steps(baseline);
    expect(
      steps.map((step) => (step.do === 'healthy' ? step.do : 'says' in step ? step.says : '')).slice(13, 20),
    ).toEqual([
      'db1 fences db2',
      'db2 has rebooted',
      'healthy',
      'db2 fences db1',
      'db1 has rebooted',
      'a node other than db1 is the primary',
      'clients write',
    ]);
  });

  it('fence every standby of a region with three nodes', () => {
    const three = aSituation({ nodes: ['db1', 'db2', 'db3'], standbys: ['db2', 'db3'] });
    const fenced = drill('fence')
      .steps(three)
      .flatMap((step) => ('says' in step && step.says.includes(' fences ') ? [step.says] : []));
    expect(fenced).toEqual(['db1 fences db2', 'db1 fences db3', 'db2 fences db1']);
  });

  test.each([
    ['panic', { containers: { db1: 'lxc' } }, 'without its own kernel'],
    ['disk', { walOnRoot: { db1: true } }, 'root file system'],
    ['archive', { archive: { configured: false, restoreCommand: '' } }, 'no archive'],
    ['archive', { archive: { configured: true, restoreCommand: '' } }, 'no restore_command'],
    ['vip', { cib: { ...baseline.cib, view: { ...baseline.cib.view, vip: undefined } } }, 'no virtual IP'],
    ['host', {}, 'no watchdog level'],
    [
      'power',
      {
        cib: {
          ...baseline.cib,
          view: { ...baseline.cib.view, fenceSetup: { ...baseline.cib.view.fenceSetup, devices: [] } },
        },
      },
      'fence device',
    ],
    ['fence-unreachable', { cib: { ...baseline.cib, primitives: [] } }, 'no fence device'],
  ] as const)('%s is refused in a region without its conditions', (name, changes, because) => {
    expect(drill(name).refuse?.(aSituation(changes))).toContain(because);
  });

  it('have no password in their scripts', () => expect(JSON.stringify(scripts)).not.toMatch(/passw(or)?d=[^_]/));
});

const played: DrillMeasurements = {
  beganMs: 0,
  steps: [],
  brokenMs: 1000,
  healthyMs: 60_000,
  lacks: [],
  primaryAfter: 'db2',
  rebooted: [],
  measure: {
    seconds: 60,
    acknowledged: 1000,
    failed: 0,
    uncertain: 0,
    uncertainKept: 0,
    lost: 0,
    lostNumbers: [],
    duplicated: 0,
    gaps: [],
    longestGap: 8,
  },
  perSecond: [],
  overlap: undefined,
  spans: [],
  phases: [],
  lines: [],
  interrupted: false,
};
const noLimits: GapAndLossLimits = { maxGapSeconds: undefined, noLoss: false };

type Conditions = { readonly expected?: GapAndLossLimits; readonly of?: RegionBaseline };

function because(
  name: string,
  changes: Partial<DrillMeasurements>,
  { expected = noLimits, of = baseline }: Conditions = {},
): readonly string[] {
  return judgeDrill(drill(name), { ...played, ...changes }, { baseline: of, limits: expected }).because;
}

describe('the verdict on a drill', () => {
  it('is `held` if the expected outcome was reached', () => {
    expect(judgeDrill(drill('crash'), played, { baseline, limits: noLimits })).toMatchObject({
      verdict: 'held',
      because: [],
    });
  });

  const lost = { measure: { ...played.measure, lost: 2, lostNumbers: [7, 8] } };
  const cases: readonly (readonly [string, string, Partial<DrillMeasurements>, string])[] = [
    [
      'a step exceeds its time',
      'crash',
      { steps: [{ says: 'clients write', atMs: 0, failed: 'not within 120 s' }] },
      'not within 120 s',
    ],
    [
      'two servers accepted writes',
      'crash',
      { overlap: { nodes: ['db1', 'db2'], atMs: 0 } },
      'at the same time: db1 and db2',
    ],
    ['a planned change loses a write', 'switchover', lost, '2 acknowledged writes are lost (numbers 7, 8)'],
    ['a write is in the table twice', 'crash', { measure: { ...played.measure, duplicated: 1 } }, 'twice'],
    [
      'the writes cannot be read back',
      'crash',
      { measure: { ...played.measure, lost: undefined } },
      'read its writes back',
    ],
    ['clients wait too long', 'crash', { measure: { ...played.measure, longestGap: 61 } }, '61.0 s; the limit is 60 s'],
    ['the primary moves', 'partition', { rebooted: ['db2'] }, 'had to stay on db1'],
    ['the primary does not move', 'crash', { primaryAfter: 'db1' }, 'still on db1'],
    ['another node reboots', 'power', { rebooted: ['db2'] }, 'db2 rebooted unexpectedly'],
    ['the node does not reboot', 'power', { rebooted: [] }, 'db1 did not reboot'],
    [
      'an administrator is needed',
      'crash',
      { lacks: ['db1 does not stream'] },
      'without an administrator: db1 does not stream',
    ],
    ['it is interrupted', 'crash', { interrupted: true }, 'interrupted'],
  ];
  test.each(cases.map(([when, name, changes, says]) => ({ when, name, changes, says })))(
    'is `broken` if $when',
    ({ name, changes, says }) => {
      expect(because(name, changes).join('\n')).toContain(says);
    },
  );

  it('accepts and notes a loss of asynchronous replication, but not of synchronous replication or with --no-loss', () => {
    expect(because('crash', lost)).toEqual([]);
    expect(judgeDrill(drill('switchover'), { ...played, ...lost }, { baseline, limits: noLimits }).notes).toEqual([]);
    expect(judgeDrill(drill('crash'), { ...played, ...lost }, { baseline, limits: noLimits }).notes[0]).toContain(
      '2 acknowledged writes are lost',
    );
    expect(because('crash', lost, { expected: { ...noLimits, noLoss: true } })).toHaveLength(1);
    expect(because('crash', lost, { of: aSituation({ mode: 'sync' }) })).toHaveLength(1);
  });

  it('uses the limit of --max-gap', () => {
    expect(because('crash', {}, { expected: { ...noLimits, maxGapSeconds: 5 } })[0]).toContain('the limit is 5 s');
  });
});

describe('the observation of a region', () => {
  const names = ['db1', 'db2'];

  it('is healthy only if every node reports it', () => {
    const well = { view: aView(), boot: 'a' };
    expect(findRegionProblems({ db1: well, db2: well }, names)).toEqual([]);
    expect(findRegionProblems({ db1: well, db2: undefined }, names)).toEqual(['db2 does not answer']);
    expect(findRegionProblems({ db1: well, db2: { view: undefined, boot: 'a' } }, names)).toEqual([
      'db2 does not answer',
    ]);
    const other = { boot: 'a', view: aView({ nodes: [standby('db1'), primary('db2')], vip: undefined }) };
    expect(findRegionProblems({ db1: well, db2: other }, names)).toEqual(['the nodes report different primaries']);
  });

  it('is not healthy until the node of the drill standby streams again, so that drill needs no wait after its undo', () => {
    const away = standby('db1', { standby: true, role: undefined });
    const state = { boot: 'a', view: aView({ nodes: [away, primary('db2')], vip: undefined }) };
    expect(findRegionProblems({ db1: state, db2: state }, ['db1', 'db2'])).toEqual(['db1 does not stream']);
    expect(drill('standby').steps(baseline).at(-1)).toMatchObject({ do: 'undo' });
  });

  it('is healthy in synchronous mode only with a synchronous standby, since no other standby may be promoted', () => {
    const joined = (status: string) =>
      aView({
        parameters: { rep_mode: 'sync' },
        nodes: [primary('db1'), standby('db2', { attributes: { 'pg-data-status': status } })],
      });
    const found = (status: string) => {
      const node = { view: joined(status), boot: 'a' };
      return findRegionProblems({ db1: node, db2: node }, names);
    };
    expect(found('STREAMING|ASYNC')).toEqual(['no standby is synchronous yet']);
    expect(found('STREAMING|POTENTIAL')).toEqual(['no standby is synchronous yet']);
    expect([found('STREAMING|SYNC'), found('STREAMING|QUORUM')]).toEqual([[], []]);
  });

  it('has a second primary if one node reports it', () => {
    const other = { boot: 'a', view: aView({ nodes: [standby('db1'), primary('db2')] }) };
    expect(isPrimaryInAnyCib({ states: { db1: { view: aView(), boot: 'a' }, db2: other } }, 'db2')).toBe(true);
    expect(isPrimaryInAnyCib({ states: { db1: { view: aView(), boot: 'a' } } }, 'db2')).toBe(false);
  });
});

it('the drill archive does not take a segment that is not archived for an archived one', () => {
  const [first] = drill('archive').steps(aSituation());
  const passes = (output: string) => first?.do === 'run' && first.expects?.test(output);
  expect(['0A is archived\n', '0A is not archived after 60 s\n'].map(passes)).toEqual([true, false]);
});
