#!/usr/bin/env bash
# Runs a command as root on a bare machine: enter-machine.sh ROOT CGROUP COMMAND…
# The machine has its own mounts, processes and control groups, which end with the command. The network is that of this host.
# systemd-nspawn does not fit, because the testbed inside needs a writable /sys and /proc/sys.
set -euo pipefail
root=$1 group=$2

if [ $$ != 1 ]; then
  echo $$ >"$group/cgroup.procs"
  exec unshare --mount --pid --ipc --uts --cgroup --fork --kill-child "$0" "$@"
fi

mount --bind "$root" "$root"
cd "$root"
mount -t proc proc proc
mount -t sysfs sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount --rbind /dev dev
mount -t tmpfs -o mode=755 tmpfs run
mkdir -m 1777 run/lock
# Unlike chroot, pivot_root also holds for a process that enters this mount namespace later.
pivot_root . mnt
hash -r
umount --no-mtab --lazy /mnt
cd /
"${@:3}" # no exec: this shell is process 1, and reaps orphans
