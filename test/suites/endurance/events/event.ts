// Something that happens to the aged region: a fault, or an administrator's work.
import type { Region } from '../region.ts';

/** The kinds of wait that are measured while the region is young and idle. */
export type Wait = 'none' | 'switchover' | 'crash' | 'power loss';

/** The roles are those before the event. `number` counts the events. */
export type Scene = Region & Readonly<{ primary: string; standby: string; number: number }>;

export type Event = Readonly<{
  name: string;
  /** Left out: the administrator has asked for the downtime. */
  waitsLike?: Wait;
  /** The primary fails, so that mode async may lose its last commits. */
  isFailure?: true;
  /** The primary stops in order, but its watcher stops first, and so cannot hand the slots over. */
  isShutdown?: true;
  /** Returns the region if the event has changed its description. */
  play: (scene: Scene) => Promise<Region> | Promise<void>;
}>;
