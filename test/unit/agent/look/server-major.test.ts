import { expect, it } from '@jest/globals';
import { completeServerMajor } from '../../../../agent/context.ts';
import { formatRecoveryConf } from '../../../../agent/rules/settings/recovery-conf.ts';
import type { Exec } from '../../../../lib/host/processes/exec.ts';
import { aCall } from '../pretend-region.ts';

const postgres = { name: 'postgres', uid: 26, gid: 26, home: '/var/lib/pgsql' };
const exec: Exec = () => Promise.resolve({ code: 0, stdout: 'pg_controldata (PostgreSQL) 17.2\n', stderr: '' });
const start = { action: 'start', user: postgres, exec };
const call = aCall({ demote_to: 'standby' });

it('a node without data gets the recovery.conf that the monitors after its clone expect', async () => {
  const written = formatRecoveryConf(await completeServerMajor(call, start));
  expect(written).toContain('require_auth=');
  expect(written).toBe(formatRecoveryConf({ ...call, serverMajor: 17 }));
});

it('the version of the data precedes that of the programs', async () => {
  expect(await completeServerMajor({ ...call, serverMajor: 15 }, start)).toHaveProperty('serverMajor', 15);
});
