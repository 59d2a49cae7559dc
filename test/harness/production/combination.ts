// The combination of features that a seed selects.
import { chance, pick, seeded } from '../random.ts';
import { defineFeature, features, type Feature } from './features.ts';
import { drawInitdbChoices, usualInitdbChoices, type InitdbChoices } from './initdb.ts';

/** `link`: pg_wal is a link to another file system. `mount`: that file system is mounted at pg_wal. */
export type WalPlace = 'inside' | 'link' | 'mount';

export type Combination = InitdbChoices & Readonly<{ features: readonly Feature[]; wal: WalPlace }>;

/** What a case needs, whatever the seed. */
export type Demands = Readonly<{
  with?: readonly Feature[];
  without?: readonly Feature[];
  wal?: WalPlace;
  initdb?: Partial<InitdbChoices>;
}>;

/**
 * Without a seed, selects every feature and WAL by link. Only a demand selects the many relations, which are slow, or a
 * mount at pg_wal, which some commands refuse.
 */
export function chooseCombination(seed: number | undefined, demands: Demands): Combination {
  const offered =
    seed === undefined ? ({ features, wal: 'link', ...usualInitdbChoices } as const) : drawCombination(seed);
  const isChosen = (feature: Feature): boolean =>
    demands.with?.includes(feature) === true || (offered.features.includes(feature) && feature !== 'many relations');
  const chosen = features.filter((feature) => isChosen(feature) && demands.without?.includes(feature) !== true);
  // pg_restore, and so pg_upgrade, cannot create a database whose name has another encoding than template1. That too
  // needs a demand.
  const mixesEncodings = offered.locale === 'LATIN1' && chosen.includes('awkward names');
  return {
    ...offered,
    ...(mixesEncodings && { locale: 'SQL_ASCII' }),
    ...demands.initdb,
    features: chosen,
    wal: demands.wal ?? offered.wal,
  };
}

function drawCombination(seed: number): Combination {
  const random = seeded(seed);
  return {
    features: features.filter(() => chance(random, 2 / 3)),
    wal: pick(random, ['inside', 'link'] as const),
    ...drawInitdbChoices(random),
  };
}

/** Returns the server's settings that the features need or change. */
export function listSettings(combination: Combination, major: number): Readonly<Record<string, string>> {
  return Object.fromEntries(
    combination.features.flatMap((feature) => Object.entries(defineFeature(feature).settings?.(major) ?? {})),
  );
}
