// Chooses the size for `postgres.memory: auto`. Another size needs a restart, so a region keeps its size as long as
// that fits. Pure.
import type { RegionSpec } from '../../../region/file/schema.ts';
import type { MemoryFacts } from './measurement.ts';

/** The memory of one machine varies with its kernel and firmware, by less than this fraction. */
const tolerance = 0.15;
/** On a node with less than this fraction of the size, shared_buffers would leave too little for the sessions. */
const leastFraction = 0.4;

/**
 * Replaces `auto` by the memory of the smallest node. The recorded size stays while one node still has about that
 * memory, and no node is far smaller. `data`: the region's data directory.
 */
export function resolveMemory(spec: RegionSpec, nodes: readonly MemoryFacts[], data: string): RegionSpec {
  if (spec.postgres.memory !== 'auto' || nodes.length === 0) return spec;
  const smallest = Math.min(...nodes.map(({ usable }) => usable));
  const fits = (size: number): boolean =>
    smallest >= size * leastFraction && nodes.some(({ usable }) => Math.abs(usable - size) <= size * tolerance);
  const recorded = nodes.flatMap(({ records }) => records.filter((one) => one.data === data).map(({ size }) => size));
  const [size = smallest] = recorded.filter(fits).toSorted((a, b) => a - b);
  return { ...spec, postgres: { ...spec.postgres, memory: `${size}MB` } };
}
