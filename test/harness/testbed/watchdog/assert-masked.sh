#!/bin/sh
# Fails unless this container is cut off from the machine's sysrq and watchdogs. Only reads.
# sbd and Pacemaker write to /proc/sysrq-trigger, and call reboot(2). sbd also writes to /proc/sys/kernel/sysrq and to its watchdog.
set -eu
refuse() { echo "not masked: $1" >&2; exit 1; }
mount_of() { findmnt --noheadings --output "$1" --target "$2" | tail -n 1; }

# Outside the kernel's first pid namespace, reboot(2) only ends the namespace.
[ "$(readlink /proc/self/ns/pid)" != 'pid:[4026531836]' ] || refuse 'reboot(2)'
for path in /proc/sys/kernel /proc/sys/kernel/sysrq /proc/sysrq-trigger; do
  [ -e "$path" ] || continue # a kernel without sysrq
  case $(mount_of VFS-OPTIONS "$path") in ro | ro,*) ;; *) refuse "$path" ;; esac
done
[ "$(mount_of FSTYPE /dev)" = tmpfs ] || refuse /dev
for path in /dev/watchdog*; do
  [ ! -e "$path" ] || [ "$(mount_of FSTYPE "$(readlink -f "$path")")" = devpts ] || refuse "$path"
done
