// What cfha must know about an earlier release, to tell that release's defaults from drift.
import { hashText } from '../../lib/host/files/transfer.ts';
import { getOwn } from '../../lib/own-property.ts';
import type { RegionContext, WantedFile } from '../context.ts';
import type { Facts, HostFacts } from '../look/facts.ts';

/**
 * A default that has changed since a release. Returns the facts that the host would have with the next release's
 * default. Returns no fact unless the host has exactly what the release wrote for this region file.
 */
export type ChangedDefault = (host: HostFacts, context: RegionContext) => Partial<HostFacts>;

export type EarlierRelease = {
  /**
   * Whether no later release has run bootstrap on these hosts. After such a run, a former value is a change by hand.
   */
  readonly hasBuilt: (facts: Facts, context: RegionContext) => boolean;
  /** The ids of the goals that the next release added. */
  readonly unknownGoals: readonly string[];
  readonly changedDefaults: readonly ChangedDefault[];
};

/**
 * Returns the host's files, with the wanted hash for each file that has its former text. Owners and modes stay as they
 * are.
 */
export function renewFiles(
  { files }: HostFacts,
  wanted: readonly WantedFile[],
  formatFormer: (file: WantedFile) => string,
): Pick<HostFacts, 'files'> {
  const renewed = wanted.flatMap((file) => {
    const found = getOwn(files, file.path);
    return found?.sha256 === hashText(formatFormer(file))
      ? [[file.path, { ...found, sha256: file.sha256 }] as const]
      : [];
  });
  return { files: { ...files, ...Object.fromEntries(renewed) } };
}
