// The variables that a server inherits from Pacemaker's environment.
import { spawnSync } from 'node:child_process';
import { describe, expect, it } from '@jest/globals';
import {
  withoutAgentOnlyVariables,
  withOomProtection,
  buildServerEnvironment,
  buildServerPath,
} from '../../../../agent/act/server-environment.ts';

const server = { port: 5433, home: '/var/lib/postgresql', libraries: '/usr/lib' };

describe('the environment of a server', () => {
  const given = {
    PATH: '/usr/local/bin:/usr/bin',
    TZ: 'Europe/Vienna',
    AWS_REGION: 'eu-central-1',
    LD_LIBRARY_PATH: '/opt/lib',
    PGPASSWORD: 'secret',
    PGUSER: 'monitor',
    OCF_RESKEY_monitor_password: 'secret',
    NOTIFY_SOCKET: '/run/systemd/notify',
    CFPGSQL_ASKED: '3 4711',
    GLIBC_TUNABLES: 'glibc.malloc.hugetlb=1',
    LANG: 'de_DE.UTF-8',
    HOME: '/root',
  };

  it('is that of Pacemaker without parameters, passwords, and variables of other programs', () => {
    const env = buildServerEnvironment(given, server);
    expect(env).toMatchObject({ TZ: 'Europe/Vienna', AWS_REGION: 'eu-central-1', PGPORT: '5433', HOME: server.home });
    expect(env['LD_LIBRARY_PATH']).toBe('/opt/lib:/usr/lib');
    expect(JSON.stringify(env)).not.toMatch(/secret|monitor|notify|4711|hugetlb|de_DE|root/);
  });

  it('protects the postmaster and not its children, unless an administrator has set it otherwise', () => {
    expect(buildServerEnvironment({}, server)).toMatchObject({
      PG_OOM_ADJUST_FILE: '/proc/self/oom_score_adj',
      PG_OOM_ADJUST_VALUE: '0',
    });
    expect(buildServerEnvironment({ PG_OOM_ADJUST_VALUE: '100' }, server)['PG_OOM_ADJUST_VALUE']).toBe('100');
  });

  it('has Pacemaker’s PATH and no relative directory', () => {
    expect(buildServerPath(given)).toBe('/usr/local/bin:/usr/bin:/usr/sbin:/sbin:/bin');
    expect(buildServerPath({})).toBe('/usr/sbin:/usr/bin:/sbin:/bin');
    expect(buildServerPath({ PATH: ':.:bin:/opt/bin:' })).toBe('/opt/bin:/usr/sbin:/usr/bin:/sbin:/bin');
  });

  it('is passed to the background job with the parameters', () => {
    expect(withoutAgentOnlyVariables(given)).toMatchObject({
      OCF_RESKEY_monitor_password: 'secret',
      TZ: 'Europe/Vienna',
    });
    expect(Object.keys(withoutAgentOnlyVariables(given))).not.toContain('CFPGSQL_ASKED');
  });
});

describe('a protected program', () => {
  it('receives its arguments unchanged, and its exit code is returned', () => {
    const [file, ...args] = withOomProtection(['sh', '-c', 'printf %s "$1"; exit 7', 'x', `a'b "c" $(id) *`]);
    expect(spawnSync(file, args, { encoding: 'utf8' })).toMatchObject({
      status: 7,
      stdout: `a'b "c" $(id) *`,
      stderr: '',
    });
  });
});
