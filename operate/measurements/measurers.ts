// Everything that a node measures about itself for the other nodes.
import type { Measurer } from './measurer.ts';

export function createMeasurers(): readonly Measurer[] {
  return [
    // One line for each topic.
  ];
}
