import { expect, it } from '@jest/globals';
import { formatLogShippingSettings } from '../../../../bootstrap/server/server-log.ts';
import { findConsistencyProblems } from '../../../../region/file/consistency.ts';
import { aFile, aSpec } from '../pretend-hosts.ts';

it('a region without the keys for a shipper keeps its cfha.conf', () => {
  expect(formatLogShippingSettings(aSpec())).toBe('');
});

it.each([
  [{}, []],
  [{ group: 'adm' }, ['postgres.settings.log_directory']],
  [{ syslog: 'local0' }, ['postgres.settings.log_destination']],
])('postgres.log %j refuses the settings that it determines', (log, paths) => {
  const postgres = { ...aFile.postgres, log, settings: { log_directory: '/srv/log', log_destination: 'csvlog' } };
  expect(findConsistencyProblems({ ...aFile, postgres }).map(({ path }) => path)).toEqual(paths);
});
