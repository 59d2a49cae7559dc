import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import {
  findNodesNeedingCertificate,
  issueCertificates,
  readIssuedCertificates,
} from '../../../../region/certificates/authority.ts';
import { listHaClusterVariables } from '../../../../bootstrap/export/ha-cluster-variables.ts';
import { parseRegionSpec } from '../../../../region/file/region-file.ts';
import { aContext, aFile, aSpec } from '../pretend-hosts.ts';

const readers = (keys: object) => ({ vip: { ...aFile.vip, readers: { address: '10.77.0.101', ...keys } } });
const preferring = (value: unknown) => ({ cluster: { preferred_primary: value } });
const inWindow = (keys: object) =>
  preferring({ node: 'db1', window: { hours: '22:00-02:00', time_zone: 'UTC', ...keys } });
const naming = (...names: string[]) => ({ tls: { issue: 'internal', names } });

it.each<[object, string]>([
  [readers({ max_lag: '1min' }), ''],
  [readers({ address: 'fd00::1', prefix: 64 }), ''],
  [readers({ address: '10.77.0.100' }), 'vip.readers.address'],
  [readers({ address: '10.77.0.11' }), 'vip.readers.address'],
  [readers({ address: '10.88.0.1' }), 'vip.readers.address'],
  [readers({ prefix: 25 }), 'vip.readers.prefix'],
  [readers({ max_lag: '16MB' }), 'vip.readers.max_lag'],
  [{ ...readers({}), cluster: { watcher: false } }, 'cluster.watcher'],
  [preferring('DB2'), ''],
  [preferring('db9'), 'cluster.preferred_primary'],
  [inWindow({ days: ['sun'] }), ''],
  [inWindow({ days: ['sunday'] }), 'cluster.preferred_primary.window.days[0]'],
  [inWindow({ hours: '22-2' }), 'cluster.preferred_primary.window.hours'],
  [inWindow({ time_zone: 'Europe/Nowhere' }), 'cluster.preferred_primary.window.time_zone'],
  [{ turn_off: ['restore_counters', 'restore_includes'] }, ''],
  [{ turn_off: ['complete_fencing', 'retain_wal'] }, 'turn_off[0],turn_off[1]'],
  [naming('db.example.com', '10.0.0.5', 'FD00::5'), ''],
  [naming('10.0.0.300'), 'tls.names[0]'],
  [naming('a, DNS:b'), 'tls.names[0]'],
])('%j has a problem at "%s"', (keys, path) => {
  const read = parseRegionSpec(JSON.stringify({ ...aFile, ...keys }));
  expect('problems' in read ? read.problems.map((one) => one.path).join() : '').toBe(path);
});

it('issues certificates again when a name comes or goes', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'cfha-names-'));
  const names = ['DB.example.com', '10.0.0.5', 'FD00:0::5'];
  const count = (keys: object) =>
    findNodesNeedingCertificate(aSpec(keys), readIssuedCertificates(aSpec(), folder)).length;
  try {
    await issueCertificates(aSpec(naming(...names)), folder);
    expect(
      [naming(...names), naming(...names, 'lb'), naming(), { ...naming(...names), ...readers({}) }].map(count),
    ).toEqual([0, 2, 2, 2]);
  } finally {
    rmSync(folder, { recursive: true });
  }
}, 120_000);

it('exports the rules and the preference', () => {
  const text = JSON.stringify(listHaClusterVariables(aContext(aSpec({ ...readers({}), ...preferring('db2') }))));
  expect(text).toContain('"rule":"cfha-serves-readers eq yes and postgresql-status ne STOP"');
  expect(text).toContain('{"name":"cfha-preferred-primary","value":"db2"}');
  expect(text).not.toContain('cfha-return-hours');
});

it('puts turn_off into the CIB only if it has a name', () => {
  const describe = (keys: object) => JSON.stringify(listHaClusterVariables(aContext(aSpec(keys))));
  expect(describe({ turn_off: ['start_backup', 'report_crash'] })).toContain(
    '{"name":"cfha-turn-off","value":"report_crash,start_backup"}',
  );
  expect(describe({ turn_off: [] })).toBe(describe({}));
  expect(describe({})).not.toContain('cfha-turn-off');
});
