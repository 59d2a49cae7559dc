// Judges a node's stream from the old server, by its slot there. Pure.
import { formatSize } from '../../units/size.ts';
import type { OldServer } from './old-server.ts';
import { nameSlot } from './record.ts';

export type Stream = Readonly<{
  /** `lost`: the old server has removed WAL that the node needs. */
  state: 'streaming' | 'broken' | 'lost' | 'no slot';
  lagBytes: number | null;
  retainedBytes: number;
}>;

export function judgeStream({ slots }: OldServer, region: string, node: string): Stream {
  const slot = slots.find(({ name }) => name === nameSlot(region, node));
  if (slot === undefined) return { state: 'no slot', lagBytes: null, retainedBytes: 0 };
  const { isLost, isStreaming, lagBytes, retainedBytes } = slot;
  return { state: isLost ? 'lost' : isStreaming ? 'streaming' : 'broken', lagBytes, retainedBytes };
}

export function describeStream({ state, lagBytes, retainedBytes }: Stream): string {
  switch (state) {
    case 'streaming':
      return `streams, ${formatSize(Math.max(0, lagBytes ?? retainedBytes))} behind`;
    case 'broken':
      return `does not stream, and the old server keeps ${formatSize(retainedBytes)} of WAL for it`;
    case 'lost':
      return 'cannot catch up, because the old server has removed WAL that it needs';
    case 'no slot':
      return 'has no replication slot on the old server';
  }
}

/** Whether the node can stream again without a new copy. */
export const canResume = ({ state }: Stream): boolean => state === 'streaming' || state === 'broken';
