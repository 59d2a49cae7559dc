// The effects of the calls for disks, mounts and labels on a simulated host.
import type { HostFacts } from '../../../bootstrap/look/facts.ts';
import { labelDirectoryCall } from '../../../bootstrap/storage/labels.ts';
import { mountCall, ownMountPointCall } from '../../../bootstrap/storage/mount-point.ts';
import { readRequest } from './pretend-calls.ts';

type Host = { -readonly [Key in keyof HostFacts]: HostFacts[Key] };
type Effect = (call: Readonly<{ host: Host; sent: string }>) => string | undefined;

export const storageEffects = {
  'format-disk': ({ host }) => {
    if (host.storage?.state === 'foreign') return 'not blank';
    host.storage = { state: 'made', mounted: false };
    return undefined;
  },
  mount: ({ host, sent }) => {
    const { at, from } = readRequest(mountCall, sent);
    if (from.startsWith('UUID=') && host.storage?.state !== 'made') return 'special device does not exist';
    if (from.startsWith('UUID=')) host.storage = { state: 'made', mounted: true };
    host.folders = { ...host.folders, [at]: { from, fstab: from, owner: 'root', mode: '0755' } };
    return undefined;
  },
  'own-mount-point': ({ host, sent }) => {
    const { at, mode } = readRequest(ownMountPointCall, sent);
    const folder = host.folders?.[at];
    if (folder === undefined) return 'no such directory';
    host.folders = { ...host.folders, [at]: { ...folder, owner: 'postgres', mode } };
    return undefined;
  },
  'label-directory': ({ host, sent }) => {
    const { type, folder } = readRequest(labelDirectoryCall, sent);
    host.labels = { ...host.labels, [folder]: { wanted: type, is: type } };
    return undefined;
  },
} satisfies Record<string, Effect>;
