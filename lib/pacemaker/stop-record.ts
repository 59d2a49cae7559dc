// The record that `cfha stop` leaves in the CIB, as a meta attribute of PostgreSQL's clone. Pure.
import type { Argv } from '../host/processes/exec.ts';
import { getOwn } from '../own-property.ts';
import { buildRegionView, getAttribute, type View } from './cib/region-view.ts';
import { parseCib } from './cib/sections.ts';
import { parseRole } from './cib/values.ts';
import { cloneResourceArgv } from './clone-resource.ts';
import { savedCibFile } from './cib/file.ts';

const name = 'cfha-stop';

export const stoppedRegion = { says: 'the region is stopped (cfha stop)', todo: 'cfha start REGION.yaml' } as const;
export const stoppedRegionMessage = `${stoppedRegion.says}. To start it: ${stoppedRegion.todo}`;

/** Every promotion changes this word, and so voids the record, even if the region was started without cfha. */
const describePromotions = (view: View): string =>
  view.nodes.map((node) => getAttribute(view, node, 'timeline') ?? '-').join();

/** `complete`: the nodes that were measured to have all WAL of the primary. */
export function writeStopRecordArgv(view: View, complete: readonly string[]): Argv {
  const value = [describePromotions(view), ...complete].join(' ');
  return cloneResourceArgv(view, '--meta', `--set-parameter=${name}`, `--parameter-value=${value}`);
}

export const deleteStopRecordArgv = (view: View): Argv =>
  cloneResourceArgv(view, '--meta', `--delete-parameter=${name}`);

/** Returns the nodes that have all WAL; undefined without a record, or if a node was promoted since. */
export function readStopRecord(view: View): readonly string[] | undefined {
  const [promotions, ...complete] = getOwn(view.meta, name)?.split(' ') ?? [];
  return promotions === describePromotions(view) ? complete : undefined;
}

export const isDisabled = ({ meta }: View): boolean => parseRole(meta['target-role']) === 'Stopped';

export const isStoppedByCommand = (view: View): boolean => isDisabled(view) && readStopRecord(view) !== undefined;

/**
 * Prints the CIB on this node's disk, which has no status; nothing if there is none. The directory belongs to
 * hacluster.
 */
export const readSavedCibArgv: Argv = [
  'sh',
  '-euc',
  '[ ! -f "$1" ] || runuser -u hacluster -- head -c 16000000 -- "$1" </dev/null',
  'saved-cib',
  savedCibFile,
];

/** Judges the output of `readSavedCibArgv`. Throws `OperationalError` if a CIB with a record is damaged. */
export function isSavedAsStopped(text: string): boolean {
  return text.includes(`name="${name}"`) && isStoppedByCommand(buildRegionView(parseCib(text), undefined));
}
