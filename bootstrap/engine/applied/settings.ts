// Compares the present cfha.conf with the next one, and asks a running server which of the changes need a restart.
import type { Hosts } from '../../../lib/host/hosts.ts';
import { spellSetting } from '../../../lib/postgres/settings/values.ts';
import { listSecrets, type RegionContext } from '../../context.ts';
import { chosenSettingsHeading, parseValues } from '../../server/server-settings.ts';
import { getHostFacts, type Facts, type HostFacts } from '../../look/facts.ts';
import { readOwnServer } from '../../server/setting-changes/preflight.ts';
import type { FormerServer } from '../../server/setting-changes/former-server.ts';
import { predictNodeSettings } from '../../server/setting-changes/prediction.ts';
import type { Difference, ShownDifference } from '../../../lib/changes/difference.ts';
import type { PresentFile } from './present-files.ts';
import { hideSetting } from '../../../region/file/public-file.ts';

export type SettingDifference = Omit<ShownDifference, 'key'> & Readonly<{ name: string }>;

/** Returns `postgres.settings` of the file from which this cfha.conf was written. */
export function parseChosenSettings(text: string): Readonly<Record<string, string>> {
  return Object.fromEntries(parseValues(text.split(chosenSettingsHeading)[1] ?? ''));
}

type Region = Readonly<{ context: RegionContext; hosts: Pick<Hosts, 'run'> }>;

async function askServer(region: Region, facts: Facts): Promise<FormerServer | undefined> {
  const [host] = Object.entries(facts.hosts).find(([, { server }]) => server.state === 'primary') ?? [];
  return host === undefined ? undefined : readOwnServer({ ...region, host });
}

/** `file`: a cfha.conf that differs. */
export async function compareSettings(
  region: Region,
  facts: Facts,
  file: PresentFile,
): Promise<readonly SettingDifference[]> {
  const { context } = region;
  const former = parseValues(file.present);
  const next = parseValues(file.wanted);
  const names = [...new Set([...next.keys(), ...former.keys()])].filter((name) => former.get(name) !== next.get(name));
  const server = names.length === 0 ? undefined : await askServer(region, facts);
  const predicted = predictNodeSettings(context, getHostFacts(facts, file.node));
  return names.map((name) => {
    const show = (value: string | undefined): string | undefined =>
      value && hideSetting(name, value, listSecrets(context));
    const { now, restart = false } = { ...(server && judgeSetting(server, name, predicted.get(name)?.value)) };
    return { name, before: show(former.get(name)), after: show(next.get(name)), in_force: show(now), restart };
  });
}

function judgeSetting(
  { definitions, inForce }: FormerServer,
  name: string,
  next: string | undefined,
): { now: string; restart: boolean } | undefined {
  const definition = definitions.get(name);
  if (definition === undefined) return undefined;
  const spell = (value = definition.fallback): string => spellSetting(name, value, definition);
  const now = spell(inForce.get(name));
  return { now, restart: definition.needsRestart && now !== spell(next) };
}

/**
 * Adds what the server knows to the differences of the file, and the settings that follow from other keys or were
 * edited on a node.
 */
export function addSettings(
  differences: readonly Difference[],
  settings: readonly SettingDifference[],
): readonly ShownDifference[] {
  const open = new Map(settings.map((setting) => [`postgres.settings.${setting.name}`, setting]));
  const ofFile = differences.map((difference) => {
    const { in_force: inForce, restart = false } = { ...open.get(difference.key) };
    return open.delete(difference.key) ? { ...difference, in_force: inForce, restart } : difference;
  });
  return [...ofFile, ...[...open.values()].map(({ name, ...values }) => ({ key: `setting ${name}`, ...values }))];
}

/** Returns the facts with the settings that will wait for a restart once cfha.conf is written. */
export function predictPendingRestarts<F extends Facts>(facts: F, settings: readonly SettingDifference[]): F {
  const added = settings
    .filter(({ restart }) => restart === true)
    .map(({ name, in_force: now = '', after: next = 'its default' }) => ({ name, now, next }));
  const predict = (host: HostFacts): HostFacts => {
    const kept = host.pendingRestart.filter((one) => !settings.some(({ name }) => name === one.name));
    return host.server.state === 'stopped' ? host : { ...host, pendingRestart: [...kept, ...added] };
  };
  return {
    ...facts,
    hosts: Object.fromEntries(Object.entries(facts.hosts).map(([name, host]) => [name, predict(host)])),
  };
}
