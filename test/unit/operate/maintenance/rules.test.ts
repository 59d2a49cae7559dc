import { expect, it } from '@jest/globals';
import { maintenanceSchema } from '../../../../lib/jobs/settings.ts';
import { buildMessageKey, listAdvice } from '../../../../operate/maintenance/rules/advice.ts';
import { findObstacle, type RegionLoad, findLackOfRoom } from '../../../../operate/maintenance/rules/governor.ts';

const limits = maintenanceSchema.parse({ window: '22:00-05:00' });
const quiet: RegionLoad = {
  time: '22:00',
  failoverProblem: undefined,
  lagBytes: 0,
  archiveFiles: 32,
  safeBytes: undefined,
  commitsMs: [],
  blocksSession: false,
};

it.each<[Partial<RegionLoad>, string]>([
  [{}, 'runs'],
  [{ time: '04:59' }, 'runs'],
  [{ time: '05:00' }, 'window'],
  [{ failoverProblem: 'FENCING_OFF' }, 'FENCING_OFF'],
  [{ lagBytes: 65 * 1024 ** 2 }, 'max_lag_mb'],
  [{ archiveFiles: 33 }, 'max_archive_files'],
  [{ safeBytes: -1 }, 'slot'],
  [{ commitsMs: [900, 5, 900] }, 'runs'],
  [{ commitsMs: [201, 201, 201] }, 'max_commit_ms'],
  [{ blocksSession: true }, 'another session'],
])('the governor at %j: %s', (load, says) =>
  expect(findObstacle({ ...quiet, ...load }, limits) ?? 'runs').toContain(says),
);

it.each([
  ['database', 6e8, 'vacuumdb --freeze'],
  ['transaction', 4000, 'pg_terminate_backend'],
  ['prepared', 700, "rollback prepared 'a''b'"],
  ['slot', 2e7, 'pg_drop_replication_slot'],
] as const)('only an old %s gets advice', (kind, age, todo) => {
  const objects = [age, age / 2].map((one) => ({ kind, name: "a'b", database: 'vmdb', age: one }));
  expect(listAdvice(objects, [], []).map((one) => one.todo)).toEqual([expect.stringContaining(todo)]);
});

it.each([
  ['two file systems', 2, 100, 'room'],
  ['one file system', 1, 100, '/index has'],
  ['a full one', 2, 41, '/wal has'],
])('40 GB for an index and for its WAL, on %s', (_, device, freeGb, says) => {
  const demand = { bytes: 40 * 1024 ** 3, totalBytes: 1024 ** 4 };
  const demands = [
    { ...demand, path: '/index', device: 1, freeBytes: 43 * 1024 ** 3 },
    { ...demand, path: '/wal', device, freeBytes: freeGb * 1024 ** 3 },
  ];
  expect(findLackOfRoom(demands) ?? 'room').toContain(says);
});

it('the log tells numbered tables apart, but not two sizes of one table', () => {
  const key = (table: string, size: string) => buildMessageKey(`${table} wastes ${size} GB`);
  expect(key('metrics_01', '2')).not.toBe(key('metrics_02', '2'));
  expect(key('metrics_01', '2')).toBe(key('metrics_01', '10.5'));
});
