import { describe, expect, it } from '@jest/globals';
import type { Facts } from '../../../../bootstrap/look/facts.ts';
import { listSettingLineFindings } from '../../../../bootstrap/preflight/findings/settings/settings.ts';
import type { SettingLine } from '../../../../bootstrap/server/facts.ts';
import { formatMessage } from '../../../../region/messages.ts';
import { aContext, aFile, aSpec } from '../pretend-hosts.ts';

const context = aContext(
  aSpec({ postgres: { ...aFile.postgres, settings: { work_mem: '16MB', jit: false, max_connections: 300 } } }),
);
const line = (place: string, setting: string, more: Partial<SettingLine> = {}): SettingLine => {
  const [file = '', number = ''] = place.split(':');
  const [name = '', value = ''] = setting.split('=');
  return { file: `/data/${file}`, line: Number(number), name, value, error: '', last: false, ...more };
};
const found = (...settingLines: readonly SettingLine[]) =>
  listSettingLineFindings(
    context,
    { hosts: { db1: { settingLines, data: { state: 'ours' } } } } as unknown as Facts,
    (path) => `${path}: line 9`,
  );

describe('settings that an administrator has written', () => {
  it('are reported with file and line, and those of initdb are not', () => {
    const lines = [
      line('postgresql.conf:65', 'shared_buffers=128MB'),
      line('postgresql.conf:7', 'timezone=UTC'),
      line('postgresql.conf:80', 'log_connections=on'),
      line('postgresql.auto.conf:3', 'shared_buffers=1GB', { last: true }),
    ];
    expect(found(...lines).map((one) => formatMessage(one).says)).toEqual([
      'db1: /data/postgresql.conf has settings that are not in the region file: log_connections (line 80)',
      'db1: /data/postgresql.auto.conf has settings that are not in the region file: shared_buffers (line 3)',
    ]);
  });

  it('are a conflict if they outrank another value of the region file', () => {
    const lines = [
      line('postgresql.conf:65', 'max_connections=100'),
      line('postgresql.conf:812', 'work_mem=1MB', { last: true }),
      line('postgresql.auto.conf:3', 'work_mem=8MB', { last: true }),
      line('postgresql.auto.conf:4', 'jit=off', { last: true }),
    ];
    expect(found(...lines)).toEqual([
      expect.objectContaining({
        code: 'SETTINGS_DRIFT',
        file: '/data/postgresql.auto.conf',
        line: 3,
        found: '8MB',
        wanted: '16MB',
        at: 'postgres.settings.work_mem: line 9',
      }),
    ]);
  });

  it('are a conflict if they override a value that the region needs, and none if they override a default of cfha', () => {
    const lines = ['wal_log_hints=off', 'wal_keep_size=2GB'].map((one) =>
      line('postgresql.auto.conf:3', one, { last: true }),
    );
    expect(found(...lines)).toMatchObject([
      { code: 'SETTINGS_DRIFT', setting: 'wal_log_hints', wanted: 'on' },
      { code: 'SETTINGS_BY_HAND', settings: 'wal_keep_size (line 3)' },
    ]);
  });

  it('are reported if PostgreSQL refuses them, except in cfha.conf, which the next run may replace', () => {
    const error = 'syntax error';
    expect(found(line('postgresql.conf:5', '', { error }), line('cfha.conf:5', 'a.b=1', { error }))).toMatchObject([
      { code: 'SETTING_LINE_REFUSED', host: 'db1', line: 5, error },
    ]);
  });
});
