// Predicts the settings that a server has once bootstrap has run and the server has restarted. Pure.
import { getOwn } from '../../../lib/own-property.ts';
import { raiseWalSizes } from '../../../lib/postgres/second-server/settings.ts';
import { parseServerOptions } from '../../../lib/postgres/settings/config-files.ts';
import { parseConfigText } from '../../../lib/postgres/settings/config-text.ts';
import { megabyte } from '../../../lib/units/size.ts';
import type { RegionContext } from '../../context.ts';
import type { SettingLine } from '../facts.ts';
import { formatServerSettings } from '../server-settings.ts';
import { deriveCarryRules, keptLimits } from '../../source/physical/settings.ts';
import type { HostFacts } from '../../look/facts.ts';
import { listForeignLines, listSettingsToRemove, overridesCfhaConf } from '../foreign-settings.ts';
import type { LocateKey } from '../../preflight/findings/settings/settings.ts';
import { listAgentParameters } from '../../../region/file/schema.ts';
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
 * refuses. `initial`: what a new instance has before it gets them.
 */
export function predictCarriedSettings(
  context: RegionContext,
  former: FormerServer,
  unusable: readonly string[],
  initial: Values = new Map(Object.entries(raiseWalSizes(former.use.segmentBytes ?? 0))),
): NextSettings {
  const { isCopy, reserved, overridden, chosen, defaults } = deriveCarryRules(context);
  const dropped = [
    ...reserved,
    ...chosen,
    ...unusable,
    ...(isCopy && former.configured.get('log_directory')?.startsWith('/') === true ? ['log_directory'] : []),
    ...(former.isConfigOutside ? ['cluster_name'] : []),
  ];
  const kept = selectValues(new Map([...initial, ...former.configured]), (name) => !dropped.includes(name));
  const overriding = selectValues(kept, (name, value) =>
    keptLimits.includes(name)
      ? value === 'logical' || Number(value) > Number(getOwn(defaults, name))
      : former.altered.includes(name) && !overridden.includes(name),
  );
  return addRegionSettings(context, { before: placeValues(kept), after: placeValues(overriding) });
}

/** What pg_upgrade's new instance has besides initdb's values: sizes of 5 and 64 segments, and room for origins. */
export function listUpgradeDefaults({ layout }: RegionContext, { configured, use }: FormerServer): Values {
  const segment = (use.segmentBytes ?? 16 * megabyte) / megabyte;
  const origins = configured.get('max_active_replication_origins') ?? configured.get('max_replication_slots') ?? '';
  return new Map(
    Object.entries({
      min_wal_size: `${5 * segment}MB`,
      max_wal_size: `${64 * segment}MB`,
      ...(layout.version >= 18 && Number(origins) > 10 ? { max_active_replication_origins: origins } : {}),
    }),
  );
}
