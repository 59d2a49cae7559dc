import { describe, expect, it } from '@jest/globals';
import { buildRegionHealthyGoal } from '../../../../bootstrap/cluster/health-goals.ts';
import { compareFiles } from '../../../../bootstrap/engine/applied/file-differences.ts';
import { reachGoals, type GoalState } from '../../../../bootstrap/engine/goal-loop.ts';
import { buildOverview, printOverview } from '../../../../bootstrap/engine/output/overview.ts';
import { createPrinter, type Printer } from '../../../../bootstrap/engine/output/printer.ts';
import { describeLacks } from '../../../../bootstrap/engine/goal.ts';
import { listGoals } from '../../../../bootstrap/plan.ts';
import type { BootstrapRequest } from '../../../../bootstrap/request.ts';
import { aContext, aFile, aSpec, PretendHosts } from '../pretend-hosts.ts';

function print(use: (printer: Printer) => void, options: { json?: boolean; verbose?: boolean } = {}): string {
  let text = '';
  const add = (more: string): void => void (text += more);
  use(createPrinter({ json: false, out: add, err: add, ...options }));
  return text;
}

const context = aContext();
const change = (keys: object) => aContext(aSpec({ postgres: { ...aFile.postgres, ...keys } }));
const built = new PretendHosts(context);
await reachGoals(listGoals(context), built.facts, built);

describe('the short output', () => {
  const goal = { id: 'a/b', title: 'title' };

  it('leads with the differences, and with nothing if there is none', () => {
    const lead = (wanted = context, { facts } = built): string =>
      print((printer) => {
        const request = { printer, mode: 'apply' } as BootstrapRequest;
        const run = { request, context: wanted };
        const review = { changes: [], effects: [], settings: [] };
        printOverview(run, facts, buildOverview(run, { facts, goals: listGoals(wanted), later: [] }, review));
      });
    expect(lead()).toBe('');
    expect(lead(context, new PretendHosts(context))).toBe('region dc1 is new: PostgreSQL 15 on db1, db2\n');
    expect(lead(change({ settings: { work_mem: '8MB' } }))).toMatch(
      /1 difference.*\n {2}db1, db2: .*cfha.conf differs\nEffect on clients: no restart.*\n$/,
    );
  });

  it.each([
    [true, 'wait about a second'],
    [false, 'wait about a second (only with --restart)'],
  ])('foresees the restart for a setting (--restart: %s)', (mayRestart, ending) => {
    const run = { request: { mayRestart } as BootstrapRequest, context };
    const settings = [{ name: 'max_connections', in_force: '100', after: '120', restart: true }];
    const planned = { facts: built.facts, goals: listGoals(context), later: [] };
    const { goals, effects } = buildOverview(run, planned, { changes: [], effects: [], settings });
    expect([goals, effects[0]?.endsWith(ending)]).toEqual([['postgres/in-force'], true]);
  });

  it.each([
    [{ default_transaction_read_only: 'on' }, ['with default_transaction_read_only=on, clients can no longer write']],
    [{ synchronous_commit: 'OFF' }, ['with synchronous_commit=OFF, a failure can lose acknowledged commits']],
    [{ fsync: false }, ['with fsync=false, a power loss can damage the data']],
    [{ fsync: true, work_mem: '8MB' }, []],
  ])('names what clients lose by %j', (settings, effects) => {
    const run = { request: {} as BootstrapRequest, context };
    const changes = compareFiles(aFile, { ...aFile, postgres: { ...aFile.postgres, settings } });
    const planned = { facts: built.facts, goals: [], later: [] };
    expect(buildOverview(run, planned, { changes, effects: [], settings: [] }).effects).toEqual(effects);
  });

  it('has one counter for the goals of the plan, and no command', () => {
    const text = print((printer) => {
      const report = (id: string, state: GoalState): void =>
        printer.goal({ goal: { id, title: id }, n: 9, of: 35 }, state, []);
      printer.expect(['a', 'b', 'rest']);
      report('a', 'started');
      printer.command({ on: 'db1', summary: 'write', run: ['dd'] }, 1, undefined);
      report('a', 'reached');
      report('unplanned', 'started');
      report('b', 'holds');
      printer.conclude({ id: 'rest', title: 'rest' });
      report('part', 'started');
      printer.activity(undefined);
    });
    expect(text).toBe(
      '[1/3] ensure that a\n      ensure that unplanned\n[2/3] ensure that b: holds already\n[3/3] ensure that rest\n',
    );
  });

  it('omits a goal that holds, which --verbose and --json have', () => {
    const use = (printer: Printer): void => printer.goal({ goal, n: 1, of: 2 }, 'holds', []);
    expect(print(use)).toBe('');
    expect(print(use, { verbose: true })).toContain('holds');
    expect(print(use, { json: true })).toContain('holds');
  });

  it('has a plan with restarts and effects, and without commands', () => {
    const commands = [{ on: 'db1', summary: 'work', run: ['pg_ctl'] as const }];
    const planned = { goal, lacks: ['db1: x', 'db2: x'], restarts: ['all'], effects: ['a gap'], commands };
    const text = print((printer) => printer.plan([planned], undefined));
    expect(text).toMatch(/lacks: db1, db2: x\n.*restarts.*all\n.*a gap\n.*--verbose/);
    expect(text).not.toContain('pg_ctl');
  });

  it('explains a lasting note only for a new region, and other notes always', () => {
    const notes = [
      { code: 'WATCHDOG_NONE', host: 'db1' },
      { code: 'WATCHDOG_NONE', host: 'db2' },
      { code: 'SIZES_DIFFER', found: '1 and 2' },
    ] as const;
    const format = (isNew: boolean): string => print((printer) => printer.notes({ accepted: [], notes }, { isNew }));
    expect(format(true)).toMatch(/^note: WATCHDOG_NONE: db1, db2: .*\nnote: SIZES_DIFFER.*\n$/);
    expect(format(false)).toMatch(/^note: SIZES_DIFFER.*\n--verbose explains: WATCHDOG_NONE\n$/);
  });

  it('names no attribute while it waits for a standby', () => {
    const sync = change({ replication: { ...aFile.postgres.replication, mode: 'sync' } });
    expect(describeLacks(buildRegionHealthyGoal(context), built.facts)).toEqual([]);
    expect(describeLacks(buildRegionHealthyGoal(sync), built.facts)).toEqual([
      'db2: not confirmed as an up-to-date standby yet',
    ]);
  });
});
