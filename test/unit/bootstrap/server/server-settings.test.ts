import { existsSync } from 'node:fs';
import { describe, expect, it } from '@jest/globals';
import { buildSettingTest, checkSettings } from '../../../../bootstrap/server/setting-test.ts';
import { listSettingFindings } from '../../../../bootstrap/preflight/findings/settings/settings.ts';
import { formatMessage } from '../../../../region/messages.ts';
import { createSpawnExec } from '../../../../lib/host/processes/spawn.ts';
import { needing } from '../../skipping.ts';
import { aContext, aFile, aSpec } from '../pretend-hosts.ts';

const having = (settings: Readonly<Record<string, string>>) =>
  aContext(aSpec({ postgres: { ...aFile.postgres, settings } }));

describe('the answer of a server about settings', () => {
  const refused = [
    { name: 'work_men', error: 'unrecognized configuration parameter "work_men"' },
    { name: 'shared_buffers', error: 'invalid value for parameter "shared_buffers": "1 GiB". Valid units are "GB".' },
  ];

  it('becomes findings with the position in the region file, the error and the nearest name', () => {
    const answer = { refused, known: ['work_mem', 'shared_buffers'], missingLibraries: ['pg_cron'] };
    const context = having({ work_men: '1MB', shared_buffers: '1 GiB', shared_preload_libraries: 'pg_cron' });
    const findings = listSettingFindings(context, { db1: answer }, (path) => `line of ${path}`);
    expect(findings.map((one) => formatMessage(one).says)).toEqual([
      'line of postgres.settings.work_men: PostgreSQL 15 has no setting work_men (did you mean work_mem?)',
      'line of postgres.settings.shared_buffers: PostgreSQL 15 refuses shared_buffers = 1 GiB: invalid value for parameter "shared_buffers": "1 GiB". Valid units are "GB".',
      'db1: the library pg_cron of postgres.settings does not exist, and PostgreSQL would not start',
    ]);
  });
});

const withServer = needing('PostgreSQL 15', existsSync('/usr/lib/postgresql/15/bin/postgres'));

withServer.describe('PostgreSQL 15 on this host', () => {
  const ask = (settings: Readonly<Record<string, string>>) =>
    checkSettings(buildSettingTest(having(settings)), createSpawnExec());

  it('accepts good settings without a data directory', async () => {
    const good = {
      shared_buffers: '1GB',
      log_line_prefix: "%m it's \\ ",
      'my.own': 'x',
      shared_preload_libraries: 'plpgsql',
    };
    expect(await ask(good)).toEqual({ refused: [], known: [], missingLibraries: [] });
  });

  it('refuses a log directory that the server cannot create: a reload accepts it, and the next start fails', async () => {
    const { refused } = await ask({ log_directory: '/no/such' });
    expect(refused.map(({ name, error }) => `${name}: ${error}`).join()).toMatch(
      /^log_directory: the user postgres cannot/,
    );
    expect(await ask({ log_directory: '/tmp/pg-log' })).toMatchObject({ refused: [] });
  });

  it('refuses each wrong one with its reason', async () => {
    const wrong = {
      work_men: '1MB',
      work_mem: '1',
      wal_buffers: '1 XB',
      block_size: '1',
      jit: 'off',
      shared_preload_libraries: 'a, "b"',
    };
    const { refused, known, missingLibraries } = await ask(wrong);
    expect(refused.map(({ name }) => name)).toEqual(['work_men', 'work_mem', 'wal_buffers', 'block_size']);
    expect(refused[1]?.error).toBe('1 kB is outside the valid range for parameter "work_mem" (64 .. 2147483647)');
    expect(refused[2]?.error).toMatch(/^invalid value for parameter "wal_buffers": "1 XB"\. Valid units/);
    expect(known).toContain('work_mem');
    expect(missingLibraries).toEqual(['a', 'b']);
  });
});
