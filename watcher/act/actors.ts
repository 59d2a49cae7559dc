// Everything that the watcher changes at intervals. What it does at an event, such as a crash, has a loop of its own in command.ts.
import type { Actor } from '../actor.ts';
import type { WatcherContext } from '../region.ts';
import { createCopyTask } from './address/copy-task.ts';
import { createCutTask } from './address/cut-task.ts';
import { createConnectionTask } from './connections/task.ts';
import { fitnessMarker } from './fitness-mark.ts';
import { createReadersTask } from './placement/readers-task.ts';
import { createReturnTask } from './placement/return-task.ts';
import { createRecordTasks } from './record/tasks.ts';
import { createCountersTask } from './takeover/counters-task.ts';
import { createWarmingTask } from './takeover/warming-task.ts';

type ActorOptions = Readonly<{ reportOnly: boolean; keepConnections: boolean; warmStandby: boolean | undefined }>;

/** `readRegion` must refuse a region whose agent is not cfpgsql. */
export function createActors(
  readRegion: WatcherContext['readRegion'],
  { reportOnly, keepConnections, warmStandby = false }: ActorOptions,
): readonly Actor[] {
  return [
    createReadersTask(readRegion),
    createReturnTask(),
    fitnessMarker,
    ...createRecordTasks(),
    createCountersTask(readRegion),
    ...(warmStandby ? [createWarmingTask()] : []),
    ...(keepConnections ? [] : [createConnectionTask()]),
    createCopyTask(readRegion),
    createCutTask(readRegion, !reportOnly),
  ];
}
