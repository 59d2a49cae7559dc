import { describe, expect, it } from '@jest/globals';
import { controlDataArgv, wasShutDownCleanly } from '../../../../../lib/postgres/data/controldata.ts';

const printed = (state: string) => ({
  code: 0,
  stdout: `pg_control version number:            1300\nDatabase cluster state:               ${state}\n`,
  stderr: '',
});

describe('pg_controldata', () => {
  it('lies beside pg_ctl', () =>
    expect(controlDataArgv('/usr/lib/postgresql/15/bin/pg_ctl', '/d')).toEqual([
      '/usr/lib/postgresql/15/bin/pg_controldata',
      '-D',
      '/d',
    ]));

  it.each([
    ['shut down', true],
    ['shut down in recovery', true],
    ['in production', false],
    ['in archive recovery', false],
    ['shutting down', false],
  ])('%s', (state, clean) => expect(wasShutDownCleanly(printed(state))).toBe(clean));

  it('that fails or has no state proves nothing', () => {
    expect(() => wasShutDownCleanly({ code: 1, stdout: 'Database cluster state:   shut down', stderr: '' })).toThrow(
      'Database cluster state',
    );
    expect(() => wasShutDownCleanly({ code: 0, stdout: '', stderr: '' })).toThrow('Database cluster state');
  });
});
