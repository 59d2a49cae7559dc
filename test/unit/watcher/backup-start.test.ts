import { expect, it } from '@jest/globals';
import type { Exec } from '../../../lib/host/processes/exec.ts';
import type { NodeView } from '../../../lib/pacemaker/cib/region-view.ts';
import { backupTimerInstallAttribute } from '../../../meta/job-results.ts';
import { createBackupStarter } from '../../../watcher/act/backup-start.ts';
import { aView, primary, standby } from '../operate/roles/pretend-view.ts';

const third = standby('db3', { attributes: { [backupTimerInstallAttribute]: '1' } });
const lost = standby('db1', { online: false, role: undefined });
const before = [primary('db1'), standby('db2'), third];
const promoted = [lost, primary('db2'), third];
const rejoined = [standby('db1'), primary('db2'), third];

async function countStarts(readings: readonly NodeView[][], { node = 'db2', code = 0 } = {}): Promise<number> {
  let starts = 0;
  const exec: Exec = ({ argv }) => {
    if (argv.includes('start')) starts += 1;
    return Promise.resolve({ code, stdout: '', stderr: '' });
  };
  const see = createBackupStarter({ exec, log: () => undefined });
  for (const nodes of readings) await see({ view: aView({ nodes }), node });
  return starts;
}

it('the successor of a lost primary starts the backup job once, also if the lost node is back already', async () => {
  expect(await countStarts([before, promoted, promoted, rejoined])).toBe(1);
  expect(await countStarts([before, [lost, standby('db2'), third], rejoined])).toBe(1);
});

it('no job starts after a switchover, on another node, or while the timer is stopped', async () => {
  expect(await countStarts([before, rejoined])).toBe(0);
  expect(await countStarts([before, promoted], { node: 'db3' })).toBe(0);
  expect(await countStarts([before, promoted], { code: 3 })).toBe(0);
});
