// The question that the look asks a running PostgreSQL, and the facts in its answer.
import { healthRole } from '../../lib/postgres/server/health-role.ts';
import { parseServerOptions } from '../../lib/postgres/settings/config-files.ts';
import { standbyLimitNames } from '../../lib/postgres/settings/standby-limits.ts';
import { isNoPauseSql } from '../../lib/postgres/summarizer/pause-line.ts';
import { mainConfigSql } from '../../lib/postgres/settings/main-config.ts';
import { agentFilePattern } from '../../meta/agent-names.ts';
import type { InvalidLine } from '../../region/access/access-merge.ts';
import { listAgentParameters, type RegionSpec } from '../../region/file/schema.ts';
import { listRoles, publicPasswords, formatLacksRewindGrantsSql, type WantedRole } from '../database/roles.ts';
import { hideQuotedPiece } from '../../lib/postgres/trial/complaints.ts';
import { formatServerUseSql, type ServerUse } from './setting-changes/server-use.ts';

/** The state of PostgreSQL on a node. `unanswering`: the server runs, but does not answer a query. */
export type ServerFacts =
  | { readonly state: 'stopped' | 'unanswering' | 'standby' }
  | {
      readonly state: 'primary';
      /**
       * Password verifiers of the roles that the region file names and that exist on the server, by the name of the
       * role.
       */
      readonly roles: Readonly<Record<string, string>>;
      /** All roles that log in with a password that is stored as md5. */
      readonly md5Roles?: readonly string[] | undefined;
      /** Attributes of the same roles as in `roles`, such as `login`, `connections 10` and `member of pg_monitor`. */
      readonly attributes: Readonly<Record<string, readonly string[]>>;
      /** The owner of each database, by the name of the database. */
      readonly databases: Readonly<Record<string, string>>;
      /** Encoding and locale of each database, by the name of the database. */
      readonly locales: Readonly<Record<string, { readonly encoding: string; readonly locale: string }>>;
    };

/**
 * A PostgreSQL setting whose new value needs a restart. `now` is the value in effect, and `next` is the value in the
 * configuration files.
 */
export type PendingSetting = {
  readonly name: string;
  readonly now: string;
  readonly next: string;
  /** The agent has kept a limit at the start, because the WAL that the standby replays needs it. */
  readonly isKept?: boolean;
};

/**
 * A line in PostgreSQL's configuration files: either a line outside cfha.conf, or a line of cfha.conf that PostgreSQL
 * refuses.
 */
export type SettingLine = {
  readonly file: string;
  readonly line: number;
  /** Name of the setting in lower case; empty if PostgreSQL cannot read the line. */
  readonly name: string;
  readonly value: string;
  /** Why PostgreSQL refuses the line; empty if the line is valid. */
  readonly error: string;
  /**
   * Whether PostgreSQL reads the line after cfha.conf (the file with the region's settings), so that the line overrides
   * that file.
   */
  readonly last: boolean;
};

export type RunningServerFacts = {
  readonly server: ServerFacts;
  /** Settings that wait for a restart: the configuration files have a new value that a reload cannot apply. */
  readonly pendingRestart: readonly PendingSetting[];
  /** Configuration files that have changed since PostgreSQL loaded them. */
  readonly unloadedFiles: readonly string[];
  /**
   * Configuration lines that cfha has not written, in the order in which PostgreSQL reads them; undefined if PostgreSQL
   * does not run.
   */
  readonly settingLines?: readonly SettingLine[];
  /** Replication slots, sessions and the like; undefined if PostgreSQL does not run. */
  readonly replicationUse?: ServerUse;
  /** Lines of pg_hba.conf that PostgreSQL cannot read. */
  readonly invalidAccess?: readonly InvalidLine[];
};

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
  'paths', json_build_object('config_file', ${mainConfigSql}, 'hba_file', current_setting('hba_file'), 'ident_file', current_setting('ident_file')),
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
      SELECT sourcefile AS file FROM pg_file_settings UNION SELECT ${mainConfigSql} UNION SELECT current_setting('hba_file')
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

type RoleFacts = Omit<Extract<ServerFacts, { state: 'primary' }>, 'state'>;

/** The JSON of the query. An aggregate of no rows is null. */
type ServerAnswer = { readonly [Key in keyof RoleFacts]?: RoleFacts[Key] | null } & {
  readonly standby?: boolean;
  readonly pending?: readonly PendingSetting[] | null;
  readonly unloaded?: readonly string[] | null;
  readonly lines?: readonly SettingLine[] | null;
  readonly invalid?: readonly InvalidLine[] | null;
  readonly use?: ServerUse;
};

/** `json`: undefined if no server runs, and empty if it has not answered. */
export function parseServerFacts(json: string | undefined): RunningServerFacts {
  const nothing = { pendingRestart: [], unloadedFiles: [], invalidAccess: [] };
  if (json === undefined) return { ...nothing, server: { state: 'stopped' } };
  if (json === '') return { ...nothing, server: { state: 'unanswering' } };
  const answer = JSON.parse(json) as ServerAnswer;
  return {
    server: answer.standby === true ? { state: 'standby' } : toPrimaryFacts(answer),
    pendingRestart: answer.pending ?? [],
    unloadedFiles: answer.unloaded ?? [],
    ...(answer.lines && { settingLines: answer.lines }),
    ...(answer.use && { replicationUse: answer.use }),
    invalidAccess: (answer.invalid ?? []).map(({ line, error }) => ({ line, error: hideQuotedPiece(error) })),
  };
}

function toPrimaryFacts({ roles, md5Roles, databases, attributes, locales }: ServerAnswer): ServerFacts {
  return {
    state: 'primary',
    roles: roles ?? {},
    md5Roles: md5Roles ?? undefined,
    databases: databases ?? {},
    attributes: attributes ?? {},
    locales: locales ?? {},
  };
}
