#!/bin/sh
# Makes a machine's disk from the files of a container that is off. Arguments: the container's root, and the path of a temporary file.
# Needs a mount namespace of its own.
set -eu
root=$1
image=$2
contexts=/etc/selinux/default/contexts/files/file_contexts
trap 'rm -f "$image"' EXIT

# A container that boots with a policy asks for new labels, which take a machine many minutes.
rm -rf "$image" "$root/srv/packages" "$root/.autorelabel"
find "$root/tmp" -mindepth 1 -delete # setfiles labels nothing there
mkfs.ext4 -q -E lazy_itable_init=0 -d "$root" "$image" 6G
if [ -e "$root$contexts" ]; then
  mount -o loop "$image" /mnt
  mount -t proc proc /mnt/proc
  chroot /mnt setfiles -F -m -e /proc "$contexts" /
  umount -R /mnt
  echo 'security=selinux enforcing=1'
fi >"$root/machine/parameters"

# After a save or a load the overlay copies each file that is written, so the changes have a small file of their own.
qemu-img convert -f raw -O qcow2 "$image" "$root/machine/base.qcow2"
qemu-img create -q -f qcow2 -F qcow2 -b base.qcow2 "$root/machine/disk.qcow2"
