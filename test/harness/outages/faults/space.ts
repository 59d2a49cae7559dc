// Full disks. Each is a small file system of the node's own.
import { dataDiskOf } from '../../testbed/disks/data-disk.ts';
import { atEachBoot, type Fault } from '../fault.ts';

const named = /\bfull\b|no space|ENOSPC|\bfree\b/i;

/** Covers directories with full copies of them. */
function fillDirectories(name: string, directories: string): Pick<Fault, 'name' | 'cause' | 'repair'> {
  const disk = `/run/${name}`;
  const cause = `mkdir -p ${disk}; mount -t tmpfs -o size=64m tmpfs ${disk}
    for path in ${directories}; do cp -a --parents $path ${disk}; mount --bind ${disk}$path $path; done
    head -c 65M /dev/zero 2>&1 >${disk}/ballast | grep -q 'No space'`;
  const repair = `rm -f ${disk}/ballast
    for path in ${directories}; do umount --lazy $path; cp -a ${disk}$path/. $path; done; umount --lazy ${disk}`;
  return { name, ...atEachBoot(name, { cause, repair }) };
}

export const space: readonly Fault[] = [
  {
    name: 'data-disk-full',
    places: ['primary', 'standby', 'all'],
    cause: ({ testbed }, node) => dataDiskOf(testbed, node).fill(),
    repair: ({ testbed }, node) => dataDiskOf(testbed, node).removeBallast(),
    named,
  },
  {
    name: 'no-inodes',
    places: ['standby'],
    cause: `findmnt --noheadings --output SOURCE --mountpoint "$home" | grep -q ^/dev/loop
      mkdir "$home/files"; cd "$home/files"
      seq 0 "$(stat -f -c %d .)" | xargs touch 2>&1 | grep -q 'No space'`,
    repair: 'rm -rf "$home/files"',
    named: /inode/i,
  },
  { ...fillDirectories('tmp-full', '/tmp /var/tmp'), places: ['standby'], named },
  { ...fillDirectories('cluster-state-full', '/var/lib/pacemaker'), places: ['standby'], named },
];
