// Everything that a node measures about itself for the other nodes.
import { createDisksMeasurer } from '../readiness/disks/measurer.ts';
import { createFeedServiceMeasurer } from '../readiness/feed-service.ts';
import { createFailureMeasurer } from '../readiness/last-failure.ts';
import { createPacketLossMeasurer } from '../readiness/packet-loss.ts';
import { placementMeasurer } from '../readiness/placement.ts';
import { reachMeasurer } from '../readiness/reach.ts';
import { createSavedCibMeasurer } from '../readiness/saved-cib.ts';
import { createServerMeasurer } from '../readiness/server/measurer.ts';
import { createStepsMeasurer } from '../readiness/steps/measurer.ts';
import type { Measurer } from './measurer.ts';
import { createDeviceTester } from '../fencing/device-test.ts';
import { agentErrorMeasurer } from '../fencing/history.ts';
import { createBacklogMeasurer } from '../recovery/backlog-measurer.ts';

export function createMeasurers(): readonly Measurer[] {
  return [
    createDisksMeasurer(),
    createServerMeasurer(),
    createSavedCibMeasurer(),
    createFailureMeasurer(),
    placementMeasurer,
    reachMeasurer,
    createPacketLossMeasurer(),
    createStepsMeasurer(),
    createBacklogMeasurer(),
    createDeviceTester(),
    agentErrorMeasurer,
    createFeedServiceMeasurer(),
  ];
}
