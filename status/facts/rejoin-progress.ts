// Reads the progress of each rejoin from the node attribute that the agent's background job writes.
import { getAttribute, type View } from '../../lib/pacemaker/cib/region-view.ts';
import { formatSize } from '../../lib/units/size.ts';

type RejoinProgress = {
  readonly node: string;
  readonly way: string;
  readonly doneBytes: number;
  /** 0 while the size of the copy is unknown. */
  readonly totalBytes: number;
  readonly bytesPerSecond: number;
  /** The estimated time until the end; undefined if there is no estimate. */
  readonly secondsLeft: number | undefined;
};

export function listRejoins(view: View, now: Date): readonly RejoinProgress[] {
  return view.nodes.flatMap((node) => {
    const rejoin = parseRejoinProgress(getAttribute(view, node, 'rejoin'), now);
    return rejoin === undefined ? [] : [{ node: node.name, ...rejoin }];
  });
}

/**
 * Parses `METHOD DONE/TOTAL since SECONDS`. DONE and TOTAL are bytes, and SECONDS is the start time in seconds since 1970.
 */
function parseRejoinProgress(value: string | undefined, now: Date): Omit<RejoinProgress, 'node'> | undefined {
  const [, way = '', done, total, since] = /^(\w+) (\d{1,15})\/(\d{1,15}) since (\d{9,11})$/.exec(value ?? '') ?? [];
  if (done === undefined) return undefined;
  const doneBytes = Number(done);
  const totalBytes = Number(total);
  const seconds = Math.max(1, now.getTime() / 1000 - Number(since));
  const bytesPerSecond = Math.round(doneBytes / seconds);
  const left = bytesPerSecond > 0 && totalBytes > 0 ? (totalBytes - doneBytes) / bytesPerSecond : undefined;
  return { way, doneBytes, totalBytes, bytesPerSecond, secondsLeft: left === undefined ? undefined : Math.round(left) };
}

export function formatRejoinProgress({
  way,
  doneBytes,
  totalBytes,
  bytesPerSecond,
  secondsLeft,
}: RejoinProgress): string {
  if (totalBytes === 0) return `${way} has started`;
  const left = secondsLeft === undefined ? '' : `, about ${secondsLeft} s left`;
  return `${way}, ${formatSize(doneBytes)} of ${formatSize(totalBytes)}, ${formatSize(bytesPerSecond)}/s${left}`;
}
