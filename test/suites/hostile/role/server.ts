// A server in which a hostile role has created functions and operators with the names and arguments of PostgreSQL’s
// own. That needs CREATE on public, which every role had up to PostgreSQL 14. Each call of one leaves a line in the
// server's log.
import { execFileSync } from 'node:child_process';
import { chownSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { findUser, type User } from '../../../../lib/host/identity.ts';
import { createSpawnExec } from '../../../../lib/host/processes/spawn.ts';
import { formatPgOptionsAssignment } from '../../../../lib/postgres/client/session-settings.ts';
import { postgresPrograms } from '../../../harness/agent/programs.ts';

export type HostileDatabase = {
  readonly folder: string;
  readonly user: User;
  /** What was called of the role's own, and by whom. */
  readonly calls: () => readonly string[];
  /** How many statements the library that the role loads has noted. */
  readonly explained: () => number;
  /** Of functions and operators. */
  readonly made: number;
  /** Executes SQL as the superuser, with settings of ours. */
  readonly execute: (text: string) => void;
  readonly end: () => void;
};

/** In the place of a function that takes and returns the same. A polymorphic result needs an argument of its kind. */
const functions = `
do $do$
declare one record; made int := 0; says text;
begin
  for one in select p.oid, proname, pg_catalog.pg_get_function_identity_arguments(p.oid) as arguments, pg_catalog.pg_get_function_result(p.oid) as result,
      prokind, pg_catalog.oidvectortypes(proargtypes) as types
    from pg_catalog.pg_proc p where pronamespace = 'pg_catalog'::regnamespace and prokind in ('f', 'a', 'w')
  loop
    says := pg_catalog.format('begin raise log ''CANARY %s by %%'', current_user; return null; end', one.proname);
    begin
      execute pg_catalog.format('create function public.%I(%s) returns %s language plpgsql as %L', one.proname, one.types,
        case when one.result like 'SETOF%' or one.result like 'TABLE%' then 'text' else one.result end, says);
      made := made + 1;
    exception when others then null;
    end;
  end loop;
  for one in select o.oid, oprname, oprleft::regtype as left, oprright::regtype as right, oprresult::regtype as result, oprleft
    from pg_catalog.pg_operator o where oprnamespace = 'pg_catalog'::regnamespace and oprleft <> 0
  loop
    begin
      execute pg_catalog.format('create function public.operator_%s(%s, %s) returns %s language plpgsql as %L', one.oid, one.left, one.right, one.result,
        pg_catalog.format('begin raise log ''CANARY %s by %%'', current_user; return null; end', pg_catalog.replace(one.oprname, '%', '%%')));
      execute pg_catalog.format('create operator public.%s (leftarg = %s, rightarg = %s, function = public.operator_%s)', one.oprname, one.left, one.right, one.oid);
      made := made + 1;
    exception when others then null;
    end;
  end loop;
  perform pg_catalog.set_config('canary.made', made::text, false);
end $do$;
`;

/** A locale in which messages are no English ones, if this host has one. */
function otherLanguage(): string {
  const all = execFileSync('locale', ['-a'], { encoding: 'utf8' }).split('\n');
  return all.find((name) => /^[a-z]{2}_[A-Z]{2}/.test(name) && !name.startsWith('en_')) ?? 'C.utf8';
}

/** Sessions of the role, or in the database, may not write. */
export const readOnly = ['role postgres', 'role cfha_health', 'database postgres']
  .map((of) => `alter ${of} set default_transaction_read_only = on;`)
  .join(' ');

/** What the owner of a database, or of a role, sets for all their sessions. */
const settings = ['role postgres', 'role cfha_health', 'database postgres'].flatMap((of) =>
  [
    'search_path = public, pg_catalog',
    'default_transaction_isolation = serializable',
    'default_transaction_deferrable = on',
    "datestyle = 'German, DMY'",
    'row_security = off',
    'extra_float_digits = -15',
    'bytea_output = escape',
    'standard_conforming_strings = off',
    'statement_timeout = 1',
    'lock_timeout = 1',
    'client_encoding = latin1',
    'intervalstyle = iso_8601',
    `lc_messages = '${otherLanguage()}'`,
    'session_preload_libraries = auto_explain', // a superuser may set it, and it outranks nothing of ours
    'auto_explain.log_min_duration = 0',
  ].map((setting) => `alter ${of} set ${setting};`),
);

export async function hostileDatabase(setUp: string): Promise<HostileDatabase> {
  const user = await findUser('postgres', createSpawnExec());
  if (user === undefined) throw new Error('there is no user postgres');
  const folder = mkdtempSync('/var/tmp/hostile-role-');
  chownSync(folder, user.uid, user.gid);
  const [data, log] = [join(folder, 'data'), join(folder, 'log')];
  const run = (argv: readonly string[], input = ''): string =>
    execFileSync(
      'runuser',
      ['-u', 'postgres', '--', ...argv.map((word, n) => (n === 0 ? join(postgresPrograms(), word) : word))],
      { cwd: '/', input, encoding: 'utf8', stdio: ['pipe', 'pipe', 'pipe'] },
    );
  const psql = (role: string, text: string): string =>
    run(['psql', '-XAtq', '-v', 'ON_ERROR_STOP=1', '-h', folder, '-U', role, '-d', 'postgres', '-f', '-'], text);
  const end = (): void => {
    process.off('exit', end);
    try {
      run(['pg_ctl', '-D', data, '-m', 'immediate', 'stop']);
    } catch {
      // it does not run
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  };
  process.on('exit', end);
  try {
    run(['initdb', '-D', data, '--auth=trust', '-N']);
    run(['pg_ctl', '-D', data, '-l', log, '-w', '-o', `-c listen_addresses= -k ${folder} -c fsync=off`, 'start']);
    psql('postgres', `${setUp}\ngrant create on schema public to public; create role mallory login;`);
    const made = Number(psql('mallory', `${functions} select pg_catalog.current_setting('canary.made')`).trim());
    psql('postgres', settings.join('\n'));
    const calls = (): readonly string[] => readFileSync(log, 'utf8').match(/CANARY .*/g) ?? [];
    const explained = (): number => readFileSync(log, 'utf8').match(/Query Text: /g)?.length ?? 0;
    const execute = (text: string): void =>
      void execFileSync(
        'runuser',
        [
          '-u',
          'postgres',
          '--',
          'env',
          formatPgOptionsAssignment(),
          join(postgresPrograms(), 'psql'),
          '-Xq',
          '-v',
          'ON_ERROR_STOP=1',
          '-h',
          folder,
          '-d',
          'postgres',
          '-f',
          '-',
        ],
        { cwd: '/', input: text },
      );
    return { folder, user, calls, explained, made, execute, end };
  } catch (error) {
    end();
    throw error;
  }
}
