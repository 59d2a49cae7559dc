// A rejoin on real servers, killed at every step and called again.
import type { InterruptedAction } from '../../harness/agent/interruption/actions.ts';
import { pair } from '../../harness/agent/scenarios/golden.ts';
import { beside, parted } from '../../harness/agent/scenarios/parted.ts';

const ofOne = (way: 'rewind' | 'clone'): InterruptedAction => ({
  name: `start of a diverged former primary, rejoin=${way}`,
  parameters: pair('async', { rejoin: way, ...beside }),
  level: 'release',
  before: parted,
  action: 'start',
  node: 'n1',
});

export const rejoins: readonly InterruptedAction[] = [ofOne('rewind'), ofOne('clone')];
