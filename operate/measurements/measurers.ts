// Everything that a node measures about itself for the other nodes.
import type { Measurer } from './measurer.ts';
import { createDeviceTester } from '../fencing/device-test.ts';
import { agentErrorMeasurer } from '../fencing/history.ts';

export function createMeasurers(): readonly Measurer[] {
  return [
    // One line for each topic.
    createDeviceTester(),
    agentErrorMeasurer,
  ];
}
