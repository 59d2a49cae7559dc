// recovery.conf: the connection to the primary, and the settings of a standby.
import { describe, expect, it } from '@jest/globals';
import { buildPrimaryConnection, formatPrimaryConninfo } from '../../../../../agent/rules/settings/primary-conninfo.ts';
import { formatRecoveryConf } from '../../../../../agent/rules/settings/recovery-conf.ts';
import { aCall } from '../../pretend-region.ts';

const fixed = 'host=10.77.0.100 port=5432 user=postgres application_name=db1 ';

it('has the settings that are configured, in the order of pgsql', () => {
  const lines = (given: Record<string, string>) => formatRecoveryConf(aCall(given)).trimEnd().split('\n');
  const always = [`primary_conninfo = '${fixed}'`, "restore_command = ''", "recovery_target_timeline = 'latest'"];
  expect(lines({})).toEqual(always);
  const given = { archive_cleanup_command: "a 'b'", recovery_end_command: 'c\\d', replication_slot_name: 'ha' };
  expect(lines(given)).toEqual([
    ...always,
    "archive_cleanup_command = 'a ''b'''",
    "recovery_end_command = 'c\\\\d'",
    "primary_slot_name = 'ha_db1'",
  ]);
});

it('has empty sources for an isolated server, because other files may have a restore_command', () =>
  expect(formatRecoveryConf(aCall({ restore_command: 'cp' }), { isolated: true })).toBe(
    "primary_conninfo = ''\nrestore_command = ''\nrecovery_target_timeline = 'latest'\n",
  ));

describe('the connection to the primary', () => {
  const conninfo = (given: Record<string, string>, serverMajor?: number) =>
    formatPrimaryConninfo({ ...aCall(given), serverMajor }).slice(fixed.length);
  const scram = { password_auth: 'scram-sha-256' };

  it('has a file with passwords, and further options', () =>
    expect(conninfo({ passfile: '/p', primary_conninfo_opt: 'a=b' })).toBe('a=b passfile=/p'));

  it('demands a password method from PostgreSQL 16 on, unless an administrator has done so', () => {
    expect([conninfo(scram, 15), conninfo(scram, 16), conninfo(scram)]).toEqual([
      '',
      ' require_auth=!password,!md5',
      '',
    ]);
    expect(conninfo({ ...scram, primary_conninfo_opt: 'require_auth=md5' }, 16)).toBe('require_auth=md5');
    expect(conninfo({ password_auth: 'password' }, 16)).toBe('');
  });
});

describe('the WAL receiver refuses a standby, so that a demoted primary does not stream from itself', () => {
  const demoted = { demote_to: 'standby' };

  it.each<[string, Record<string, string>, number | undefined, string]>([
    ['from PostgreSQL 14 on', demoted, 14, ' target_session_attrs=primary'],
    ['not in mode slave, which may follow a standby', { ...demoted, rep_mode: 'slave' }, 14, ''],
    ['not with PostgreSQL 13', demoted, 13, ''],
    ['not with an unknown version', demoted, undefined, ''],
    ['not where a demotion leaves the server stopped', {}, 14, ''],
    [
      'not against an administrator',
      { ...demoted, primary_conninfo_opt: 'target_session_attrs=any' },
      14,
      'target_session_attrs=any',
    ],
  ])('%s', (_, given, serverMajor, options) =>
    expect(formatRecoveryConf({ ...aCall(given), serverMajor })).toContain(`primary_conninfo = '${fixed}${options}'\n`),
  );

  it('but the queries of the agent do not, because they must report a standby as one', () =>
    expect(buildPrimaryConnection({ ...aCall(demoted), serverMajor: 14 })).not.toHaveProperty('target_session_attrs'));
});
