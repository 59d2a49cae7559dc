import { expect, it } from '@jest/globals';
import type { View } from '../../../../lib/pacemaker/cib/region-view.ts';
import { mustStayPaused } from '../../../../operate/roles/change/step-loop.ts';
import type { RegionCommand } from '../../../../operate/roles/region-command.ts';
import { restartPostgres } from '../../../../operate/roles/restart.ts';
import { putIntoStandby } from '../../../../operate/roles/standby.ts';
import { createSwitchoverCommand } from '../../../../operate/roles/switchover/switchover.ts';
import { planShutdown, aView, primary, standby, withNode } from './pretend-view.ts';

const before = aView({ vip: undefined });
const restarted = (value: string) =>
  withNode(before, primary('db1', { attributes: { 'pg-status': 'PRI', 'pg-restart': value } }));
const demoted = { ...before, nodes: [standby('db1'), standby('db2')] };
const moved = { ...before, nodes: [standby('db1'), primary('db2')] };
const commands: [string, RegionCommand][] = [
  ['switchover', createSwitchoverCommand({ to: 'db2', force: true, blockers: [] })],
  ['restart', restartPostgres('db1', 7)],
  ['standby', putIntoStandby('db1')],
];
const isPaused = (command: RegionCommand, view: View): boolean =>
  mustStayPaused(planShutdown(command, before), view, { before, done: [] });

it.each(commands)('keeps the poolers paused during a %s until another primary serves', (_, command) => {
  expect(planShutdown(command, before).isOfPrimary).toBe(true);
  expect([before, demoted, moved].map((view) => isPaused(command, view))).toEqual([true, true, false]);
});

it('resumes the poolers only after this restart', () => {
  const states = ['6 done', '7', '7 from 12', '7 done'];
  expect(states.map((state) => isPaused(restartPostgres('db1', 7), restarted(state)))).toEqual([
    true,
    true,
    true,
    false,
  ]);
});
