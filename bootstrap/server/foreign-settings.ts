// Classifies the settings that an administrator has written into PostgreSQL's configuration files, or with ALTER
// SYSTEM. Such settings are called foreign, because they do not come from the region file. Pure.
import { getOwn } from '../../lib/own-property.ts';
import type { RegionContext } from '../context.ts';
import type { SettingLine } from './facts.ts';
import { formatServerSettings, parseValues } from './server-settings.ts';
import type { HostFacts } from '../look/facts.ts';
import { reservedSettings } from '../../region/file/schema/settings.ts';

/** Settings that initdb writes into postgresql.conf, with their value; undefined if the value depends on the host. */
const initdbSettings: Readonly<Record<string, string | undefined>> = {
  max_connections: '100',
  shared_buffers: '128MB',
  dynamic_shared_memory_type: 'posix',
  max_wal_size: '1GB',
  min_wal_size: '80MB',
  autovacuum_worker_slots: '16',
  log_timezone: undefined,
  timezone: undefined,
  datestyle: undefined,
  lc_messages: undefined,
  lc_monetary: undefined,
  lc_numeric: undefined,
  lc_time: undefined,
  default_text_search_config: undefined,
};

const isWrittenByInitdb = ({ file, name, value }: SettingLine): boolean =>
  file.endsWith('/postgresql.conf') &&
  Object.hasOwn(initdbSettings, name) &&
  (getOwn(initdbSettings, name) ?? value) === value;

/** The configuration lines of a node that are outside cfha.conf, in three groups. */
type ForeignSettings = {
  /** Configuration lines that PostgreSQL refuses. */
  readonly refused: readonly SettingLine[];
  /** Lines in effect that contradict the region file, each with the value that the region file requires. */
  readonly conflicts: readonly (SettingLine & { readonly wanted: string })[];
  /** Lines in effect for settings that the region file does not determine. */
  readonly others: readonly SettingLine[];
};

/**
 * Returns the configuration lines outside cfha.conf. The lines of cfha.conf do not matter, because bootstrap replaces
 * that file.
 */
export const listForeignLines = ({ settingLines = [] }: HostFacts): readonly SettingLine[] =>
  settingLines.filter(({ file }) => !file.endsWith('/cfha.conf'));

/**
 * Before `cfha adopt` has run, a data directory has no cfha.conf. The adoption includes cfha.conf at the end of
 * postgresql.conf, so only postgresql.auto.conf will override it.
 */
export const overridesCfhaConf = ({ data }: HostFacts, { file, last }: SettingLine): boolean =>
  data.state === 'ours' ? last : file.endsWith('.auto.conf');

export function classifyForeignSettings({ spec, layout }: RegionContext, host: HostFacts): ForeignSettings {
  const lines = listForeignLines(host);
  const written = parseValues(formatServerSettings(spec, layout));
  const effective = lines.filter(
    (one) =>
      one.error === '' &&
      one === lines.findLast(({ name }) => name === one.name) &&
      (overridesCfhaConf(host, one) || !written.has(one.name)),
  );
  const findWanted = (name: string) =>
    Object.hasOwn(spec.postgres.settings, name) || isDeterminedByRegionFile(name) ? written.get(name) : undefined;
  return {
    refused: lines.filter(({ error }) => error !== ''),
    conflicts: effective.flatMap((one) => {
      const wanted = findWanted(one.name);
      return wanted === undefined || normalizeSettingValue(wanted) === normalizeSettingValue(one.value)
        ? []
        : [{ ...one, wanted }];
    }),
    others: effective.filter((one) => findWanted(one.name) === undefined && !isWrittenByInitdb(one)),
  };
}

/**
 * Whether a key of the region file, such as `tls`, determines this PostgreSQL setting. For all other settings cfha.conf
 * has only defaults, which an administrator can override.
 */
const isDeterminedByRegionFile = (name: string): boolean =>
  Object.hasOwn(reservedSettings, name) || /^ssl(_cert_file|_key_file)?$/.test(name);

/**
 * Returns the lines that --remove-foreign removes; none without that option. A setting that is not allowed in
 * `postgres.settings`, such as `hba_file`, is removed only if it contradicts the region file.
 */
export function listSettingsToRemove(context: RegionContext, host: HostFacts): readonly SettingLine[] {
  if (context.removeForeign !== true) return [];
  const { conflicts, others } = classifyForeignSettings(context, host);
  const names = [...conflicts, ...others.filter(({ name }) => !Object.hasOwn(reservedSettings, name))].map(
    ({ name }) => name,
  );
  return listForeignLines(host).filter((one) => names.includes(one.name) && (one.last || !isWrittenByInitdb(one)));
}

/** Returns 1 for on, true and yes, 0 for off, false and no, and any other value in lower case. */
function normalizeSettingValue(value: string): string {
  const text = value.toLowerCase();
  return text.replace(/^(on|true|yes)$/, '1').replace(/^(off|false|no)$/, '0');
}
