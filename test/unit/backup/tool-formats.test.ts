import { expect, it } from '@jest/globals';
import { selectCurrentCluster, parseInfoFile } from '../../../backup/tools/barman/catalog.ts';
import { backupSchema } from '../../../backup/tools/barman/formats.ts';
import { parseStanza } from '../../../backup/tools/pgbackrest/info.ts';

/**
 * Returns the output of pgbackrest info. `histories`: the system identifiers that each repository has had. Each has one
 * backup.
 */
function formatInfo(...histories: readonly (readonly string[])[]): string {
  const clusters = histories.flatMap((ids, repo) =>
    ids.map((systemId, n) => ({ systemId, database: { id: n + 1, 'repo-key': repo + 1 } })),
  );
  const info = {
    repo: histories.map((_, repo) => ({ key: repo + 1, status: { code: 0, message: 'ok' } })),
    db: clusters.map(({ systemId, database }) => ({ ...database, 'system-id': systemId, version: '15' })),
    archive: clusters.map(({ database }) => ({ id: `15-${database.id}`, database })),
    backup: clusters.map(({ database }) => ({
      label: `${database.id}F`,
      prior: null,
      database,
      archive: { start: null, stop: null },
      timestamp: { stop: 0 },
      info: { size: 0 },
    })),
  };
  return JSON.stringify([info]).replaceAll(/"(\d{19})"/g, '$1');
}

const [earlier, later] = ['7300000000000000001', '7300000000000000002'];

it('finds the current cluster under its own ID in each repository of pgBackRest', () => {
  const { systemId, repositories, problems } = parseStanza(formatInfo([earlier, later], [later], [earlier]), 'dc1');
  expect(systemId).toBe(later);
  expect(repositories.map(({ key, archiveIds }) => [key, ...archiveIds])).toEqual([
    [1, '15-2'],
    [2, '15-1'],
  ]);
  expect(problems).toEqual([expect.stringMatching(/repo3 is for an earlier database cluster.*stanza-upgrade/)]);
});

it('keeps the backups and the WAL from before an upgrade that was undone', () => {
  const [repository] = parseStanza(formatInfo([earlier, later, earlier]), 'dc1').repositories;
  expect(repository?.archiveIds).toEqual(['15-1', '15-3']);
  expect(repository?.backups.map(({ label }) => label)).toEqual(['1F', '3F']);
});

const parseBarmanBackup = (id: string, time: string, version = 150_004) =>
  backupSchema.parse({
    backup_id: id,
    postgresql_version: version,
    tablespaces: [],
    catalog_information: {},
    base_backup_information: { timeline: 1, begin_lsn: '0/1', end_lsn: '0/2', end_time: time, backup_size_bytes: 1 },
  });

it('orders the backups of Barman by time in the repeated hour, and leaves out those of a former major version', () => {
  const backups = [
    parseBarmanBackup('20261025T021000', '2026-10-25 02:11:00.000001+01:00', 150_005),
    parseBarmanBackup('20261025T025000', '2026-10-25 02:51:00+02:00'),
    parseBarmanBackup('20261001T010000', '2026-10-01 01:01:00+02:00', 130_012),
  ];
  expect(selectCurrentCluster(backups).map(({ id }) => id)).toEqual(['20261025T025000', '20261025T021000']);
});

it('refuses a time of Barman without a time zone', () => {
  expect(() => parseBarmanBackup('20261025T025000', '2026-10-25 02:51:00')).toThrow();
});

it.each([
  ['None', []],
  ["[('fast', 16384, '/a b'), ('slow', 16385, '/c')]", ['/a b', '/c']],
  [`[('fast', 16384, '/a'), ("it's", 16385, '/c')]`, undefined],
])('Barman’s backup.info gives all of the tablespaces %s, or no backup', (tablespaces, locations) => {
  const others =
    'timeline=1\nbegin_xlog=0/28\nend_xlog=0/F0\nend_time=2026-12-19 14:30:05+01:00\nsize=9\nversion=150008';
  const backup = parseInfoFile('1', `${others}\ntablespaces=${tablespaces}\n`);
  expect(backup?.tablespaces.map(({ location }) => location)).toEqual(locations);
});
