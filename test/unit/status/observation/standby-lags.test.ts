import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from '@jest/globals';
import type { Exec } from '../../../../lib/host/processes/exec.ts';
import type { NodeView } from '../../../../lib/pacemaker/cib/region-view.ts';
import { measureStandbyLags } from '../../../../status/collect/server/standby-lags.ts';
import { aCall } from '../../agent/pretend-region.ts';
import { aView, primary, standby } from '../../operate/roles/pretend-view.ts';

const folder = mkdtempSync(join(tmpdir(), 'cfha-lags-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** psql in a region whose servers all answer, with the same position. */
const exec: Exec = ({ argv }) => {
  const history = argv.includes('SHOW in_hot_standby') ? 'standby\noff\nreadonly\noff\nhistory\nend\n' : '';
  return Promise.resolve({ code: 0, stdout: `7000000000000000001|1|0/3000000|\n${history}`, stderr: '' });
};

function measureOnFirstNode(third: NodeView) {
  const { username: name, uid, gid } = userInfo();
  const [call, user] = [aCall({ tmpdir: folder }), { name, uid, gid, home: folder }];
  const view = aView({ nodes: [standby('db1'), primary('db2'), third] });
  return measureStandbyLags(view, undefined, { action: 'monitor', call, user, exec, deadline: Infinity });
}

it('a standby has a lag only while it streams, even if it has all WAL of the primary', async () => {
  expect(await measureOnFirstNode(standby('db3'))).toMatchObject([{ node: 'db3', bytes: 0 }]);
  expect(await measureOnFirstNode(standby('db3', { attributes: { 'pg-data-status': 'DISCONNECT' } }))).toEqual([]);
});
