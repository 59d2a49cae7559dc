// The options that the watcher's unit may have. The command and the service's own bundle both read them from here.
import { defaultStorageLimitSeconds } from '../../meta/watcher.ts';
import { declareDuration, declareSwitch, declareText } from './values.ts';

export const watcherOptions = {
  resource: declareText(
    'ID of the PostgreSQL resource; with this option the watcher also answers Pacemaker’s monitors of a healthy server',
  ),
  'report-only': declareSwitch(
    'Kill no server that is frozen or cut off from its clients, and skip no fencing delay. The other tasks still act, and so does a given --storage-limit',
  ),
  'power-on': declareSwitch('Switch a machine on after its fencing, for fence devices with pcmk_reboot_action=off'),
  'warm-standby': {
    type: 'boolean',
    describe: 'Keep the pages of the primary’s buffers in the memory of each standby',
  },
  'keep-connections': declareSwitch('Do not reset the connections that clients had to a virtual IP before it moved'),
  'storage-limit': {
    ...declareDuration('storage-limit', 'seconds'),
    describe: 'Fence a primary whose storage makes no progress for this many seconds; 0: never',
    defaultDescription: `${defaultStorageLimitSeconds}; 0 with --report-only`,
  },
} as const;
