import { expect, it } from '@jest/globals';
import { findUnreachedGoals } from '../../../../bootstrap/engine/goal.ts';
import type { PairContext } from '../../../../sites/bootstrap/context.ts';
import { listPairGoals } from '../../../../sites/bootstrap/plan.ts';
import { listHostUpgradeGoals } from '../../../../sites/remote/upgrade/goals.ts';
import { voterUnitName } from '../../../../sites/rules/host-files.ts';
import { aPairContext, asPrimary, asStandby, builtFacts, type Member } from './pretend-pair.ts';

const context = aPairContext({ backup: {}, maintenance: {}, monitoring: { allow: ['10.78.0.0/24'] } });
const running = { active: true, enabled: true };

function listCommands(of: PairContext, id: string, hosts: Readonly<Record<string, Partial<Member>>> = {}): string[] {
  const facts = builtFacts(of, hosts);
  const open = findUnreachedGoals(listPairGoals(of), facts).find(({ goal }) => goal.id === id);
  return open?.goal.commands(facts).map(({ on, summary }) => `${on}: ${summary}`) ?? [];
}

it('both sites get the jobs, and nothing that needs a cluster', () => {
  const commands = listCommands(context, 'nodes/jobs');
  expect(commands.filter((one) => one.includes('enable'))).toEqual(
    ['db1', 'db2'].flatMap((on) =>
      ['backup.timer', 'maintenance.service'].map((unit) => `${on}: enable and start cfha-${unit}`),
    ),
  );
  expect(JSON.stringify([commands, context.jobFiles])).not.toMatch(/watcher|resource\\"/);
});

it('removing the keys removes their units, but no endpoint that was installed by hand', () => {
  const files = Object.fromEntries([...context.jobFiles, ...context.monitoringFiles].map((file) => [file.path, file]));
  const units = { 'cfha-serve.service': running };
  const hosts = { db1: { files, units }, db2: { units } };
  expect(listCommands(aPairContext(), 'nodes/monitoring', hosts)).toEqual([
    'db1: remove the endpoint and its recorder',
  ]);
  expect(listCommands(aPairContext(), 'nodes/jobs', hosts).toSorted()).toEqual(
    [
      'db1: stop cfha-backup.timer',
      'db1: stop cfha-maintenance.service',
      ...context.jobFiles.map(({ path }) => `db1: remove ${path}`),
    ].toSorted(),
  );
});

it('the present primary takes the first backup', () => {
  expect(listCommands(context, 'backup/taken', { db1: asStandby, db2: asPrimary })).toEqual([
    'db2: take the first backup',
  ]);
});

it('a stopped voter starts before another one restarts', () => {
  const db2 = { units: { [voterUnitName]: { ...running, active: false } } };
  expect(listCommands(context, 'pair/witnesses', { db2 })[0]).toBe('db2: start the voter');
});

it('an upgrade renews the installed jobs, and adds none', () => {
  const files = Object.fromEntries(context.jobFiles.map((file) => [file.path, file]));
  const facts = builtFacts(context, { db1: { files } });
  const list = (host: string) =>
    listHostUpgradeGoals(context, facts, host)
      .map(({ id }) => id)
      .filter((id) => /jobs|monitoring/.test(id));
  expect([list('db1'), list('db2')]).toEqual([['db1/jobs'], []]);
});
