// The question that the look asks a running PostgreSQL.
import { healthRole } from '../../lib/postgres/server/health-role.ts';
import { parseServerOptions } from '../../lib/postgres/settings/config-files.ts';
import { standbyLimitNames } from '../../lib/postgres/settings/standby-limits.ts';
import { isNoPauseSql } from '../../lib/postgres/summarizer/pause-line.ts';
import { agentFilePattern } from '../../meta/agent-names.ts';
import { listAgentParameters, type RegionSpec } from '../../region/file/schema.ts';
import { formatLacksRewindGrantsSql, listRoles, publicPasswords, type WantedRole } from '../database/roles.ts';
import { formatServerUseSql } from './setting-changes/server-use.ts';

/**
 * Returns the SQL that reads a running server's facts: recovery state, pending settings, files changed since the last
 * reload, roles and databases. The query ignores the files that the resource agent writes and reloads itself.
 *
 * pg_file_settings shows the same error for a wrong value and for a change that needs a restart. The query tells the
 * two apart by pg_settings.pending_restart. A session sees that flag only after it has read pg_file_settings, which is
 * the purpose of the DO block.
 *
 * The resource agent starts a standby with the primary's limits (such as max_connections) on the command line. These
 * values stay in effect after a promotion, so they count as waiting for a restart if the configuration files have other
 * values. Other settings on the command line never count as waiting, because the agent passes the same values at the
 * next start.
 *
 * A line of pg_hba.conf counts as valid if pg_hba_file_rules shows its type, even with an error. For example, a
 * `hostssl` line has both a type and an error while `ssl` is off.
 */
export function formatServerFactsSql(spec: RegionSpec, formerRoles: readonly WantedRole[] = []): string {
  const roles = [...[...listRoles(spec), ...formerRoles].map(({ name }) => name), healthRole, ...publicPasswords.keys()]
    .map((name) => `'${name}'`)
    .join(', ');
  const options = parseServerOptions(listAgentParameters(spec)['start_opt'] ?? '', 'start_opt');
  const limits = standbyLimitNames.filter((name) => options[name] === undefined).join(',');
  return `DO $$ BEGIN PERFORM FROM pg_file_settings; END $$;
SELECT json_build_object(
  'standby', pg_is_in_recovery(),
  'paths', (SELECT json_object_agg(name, setting) FROM pg_settings WHERE name IN ('config_file', 'hba_file', 'ident_file')),
  'invalid', (SELECT json_agg(json_build_object('line', line_number, 'error', error)) FROM pg_hba_file_rules l
              WHERE error IS NOT NULL AND type IS NULL AND coalesce(to_jsonb(l)->>'file_name', '') IN ('', current_setting('hba_file'))),
  'pending', (SELECT json_agg(json_build_object('name', name, 'now', current_setting(name), 'next', coalesce(written, boot_val),
      'isKept', source = 'command line') ORDER BY name)
    FROM pg_settings LEFT JOIN (
      SELECT DISTINCT ON (lower(name)) lower(name) AS of, setting AS written FROM pg_file_settings ORDER BY lower(name), seqno DESC) f ON of = lower(name)
    WHERE CASE source WHEN 'command line' THEN name = ANY ('{${limits}}') AND setting <> coalesce(written, boot_val) ELSE pending_restart END),
  'lines', (SELECT json_agg(json_build_object('file', sourcefile, 'line', sourceline, 'name', lower(coalesce(name, '')), 'value', coalesce(setting, ''),
      'error', coalesce(refusal, ''), 'last', seqno > coalesce((SELECT max(seqno) FROM pg_file_settings WHERE sourcefile LIKE '%/cfha.conf'), 0)) ORDER BY seqno)
    FROM pg_file_settings LEFT JOIN (SELECT lower(name) AS of, context = 'postmaster' AND pending_restart AS waits FROM pg_settings) s ON of = lower(name),
      LATERAL (SELECT CASE WHEN error <> 'setting could not be applied' OR NOT waits THEN error END AS refusal) r
    WHERE sourcefile !~ '${agentFilePattern}' AND ${isNoPauseSql} AND (sourcefile NOT LIKE '%/cfha.conf' OR refusal IS NOT NULL)),
  'use', ${formatServerUseSql(true)},
  'unloaded', (SELECT json_agg(file ORDER BY file) FROM (
      SELECT sourcefile AS file FROM pg_file_settings UNION SELECT current_setting('config_file') UNION SELECT current_setting('hba_file')
      UNION SELECT setting FROM pg_settings WHERE name IN ('ssl_cert_file', 'ssl_key_file', 'ssl_ca_file') AND setting <> '' AND current_setting('ssl') = 'on') f
    WHERE file !~ '${agentFilePattern}' AND (pg_stat_file(file, true)).modification > pg_conf_load_time()),
  'roles', (SELECT json_object_agg(rolname, coalesce(rolpassword, '')) FROM pg_authid
            WHERE rolname IN (${roles})),
  'md5Roles', ARRAY(SELECT rolname FROM pg_authid WHERE rolcanlogin AND rolpassword LIKE 'md5%'),
  'attributes', (SELECT json_object_agg(rolname, array_remove(ARRAY[CASE WHEN rolcanlogin THEN 'login' END,
                   CASE WHEN rolcreatedb THEN 'createdb' END, CASE WHEN rolcreaterole THEN 'createrole' END,
                   CASE WHEN rolreplication THEN 'replication' END, CASE WHEN rolsuper THEN 'superuser' END,
                   CASE WHEN rolvaliduntil < now() + interval '30 days' THEN 'expires' END,
                   CASE WHEN NOT has_function_privilege(a.oid, 'pg_ls_archive_statusdir()', 'execute') THEN 'no archive status' END,
                   CASE WHEN ${formatLacksRewindGrantsSql('a.oid')} THEN 'no rewind' END, 'connections ' || rolconnlimit], NULL)
                   || ARRAY(SELECT 'member of ' || pg_get_userbyid(roleid) FROM pg_auth_members WHERE member = a.oid))
                 FROM pg_authid a WHERE rolname IN (${roles})),
  'locales', (SELECT json_object_agg(datname, json_build_object('encoding', pg_encoding_to_char(encoding), 'locale', datcollate))
              FROM pg_database),
  'databases', (SELECT json_object_agg(datname, pg_get_userbyid(datdba)) FROM pg_database));
`;
}
