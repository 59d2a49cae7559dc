// Predicts the settings that a server has once bootstrap has run and the server has restarted. Pure.
import { getOwn } from '../../lib/own-property.ts';
import { raiseWalSizes } from '../../lib/postgres/second-server/settings.ts';
import { parseServerOptions } from '../../lib/postgres/settings/config-files.ts';
import { parseConfigText } from '../../lib/postgres/settings/config-text.ts';
import { megabyte } from '../../lib/units/size.ts';
import type { RegionContext } from '../context.ts';
import { formatServerSettings } from '../files/server-settings.ts';
import { deriveCarryRules, keptLimits } from '../source/physical/settings.ts';
import { upgradedNames } from '../source/upgrade/inherited-names.ts';
import type { HostFacts, SettingLine } from '../look/facts.ts';
import { listForeignLines, listSettingsToRemove, overridesCfhaConf } from '../plan/foreign-settings.ts';
import type { LocateKey } from '../preflight/findings/settings/settings.ts';
import { listAgentParameters } from '../../region/file/schema.ts';
import { selectValues, type FormerServer, type Values } from './former-server.ts';

/** The settings that will not have PostgreSQL's default, each with the place that sets it. */
export type NextSettings = ReadonlyMap<string, { readonly value: string; readonly at: string }>;

export const placeValues = (values: Iterable<readonly [string, string]>, at = 'from the source'): NextSettings =>
  new Map([...values].map(([name, value]) => [name, { value, at }]));

/** What PostgreSQL reads before and after cfha.conf. */
type Layers = { readonly before: NextSettings; readonly after?: NextSettings };

function addRegionSettings(
  { spec, layout }: RegionContext,
  { before, after = new Map() }: Layers,
  locateKey: LocateKey = (key) => key,
): NextSettings {
  const own = parseConfigText(formatServerSettings(spec, layout)).map(({ name, value }) => {
    const at = Object.hasOwn(spec.postgres.settings, name) ? locateKey(`postgres.settings.${name}`) : 'the default';
    return [name, { value, at }] as const;
  });
  const options = Object.entries(parseServerOptions(listAgentParameters(spec)['start_opt'] ?? '', 'start_opt'));
  return new Map([
    ...before,
    ...own,
    ...after,
    ...options.map(([name, { value, file }]) => [name, { value, at: file }] as const),
  ]);
}

/** For a running node, which keeps its configuration files. */
export function predictNodeSettings(context: RegionContext, host: HostFacts, locateKey?: LocateKey): NextSettings {
  const removed = listSettingsToRemove(context, host);
  const kept = listForeignLines(host).filter((line) => line.error === '' && !removed.includes(line));
  const place = (lines: readonly SettingLine[]): NextSettings =>
    new Map(lines.map(({ name, value, file, line }) => [name, { value, at: `${file} line ${line}` }]));
  return addRegionSettings(
    context,
    { before: place(kept), after: place(kept.filter((line) => overridesCfhaConf(host, line))) },
    locateKey,
  );
}

/**
 * For a source whose configuration settings-program.ts carries. `unusable`: the settings whose values the first node
 * refuses.
 */
export function predictCarriedSettings(
  context: RegionContext,
  former: FormerServer,
  unusable: readonly string[],
): NextSettings {
  const { isCopy, reserved, chosen, defaults } = deriveCarryRules(context);
  const dropped = [
    ...reserved,
    ...chosen,
    ...unusable,
    ...(isCopy && former.configured.get('log_directory')?.startsWith('/') === true ? ['log_directory'] : []),
    ...(former.isConfigOutside ? ['cluster_name'] : []),
  ];
  const kept = selectValues(former.configured, (name) => !dropped.includes(name));
  const overriding = selectValues(kept, (name, value) =>
    keptLimits.includes(name)
      ? value === 'logical' || Number(value) > Number(getOwn(defaults, name))
      : former.altered.includes(name),
  );
  const walSizes = Object.entries(raiseWalSizes(former.use.segmentBytes ?? 0));
  return addRegionSettings(context, { before: placeValues([...walSizes, ...kept]), after: placeValues(overriding) });
}

/** For a dump, which is loaded into a new instance. `initial`: what initdb writes. */
export function predictDumpedSettings(
  context: RegionContext,
  { configured, definitions }: FormerServer,
  initial: Values,
): NextSettings {
  const kept = selectValues(
    configured,
    (name) => name === 'shared_preload_libraries' || (name.includes('.') && definitions.has(name)),
  );
  return addRegionSettings(context, {
    before: new Map([...placeValues(initial, 'the default'), ...placeValues(kept)]),
  });
}

/** For pg_upgrade, whose initdb gets the source's segment size, and writes sizes of 5 and 64 segments. */
export function predictUpgradedSettings(
  context: RegionContext,
  { configured, use }: FormerServer,
  initial: Values,
): NextSettings {
  const segment = (use.segmentBytes ?? 16 * megabyte) / megabyte;
  const origins = configured.get('max_active_replication_origins') ?? configured.get('max_replication_slots') ?? '';
  const derived = Object.entries({
    min_wal_size: `${5 * segment}MB`,
    max_wal_size: `${64 * segment}MB`,
    ...(context.layout.version >= 18 && Number(origins) > 10 ? { max_active_replication_origins: origins } : {}),
  });
  const kept = selectValues(configured, (name) => name.includes('.') || upgradedNames.includes(name));
  return addRegionSettings(context, {
    before: new Map([...placeValues(initial, 'the default'), ...placeValues([...derived, ...kept])]),
  });
}
