#!/usr/bin/env bash
# The mains lead of a node with its own kernel, run by node.ts in the background: wires the node to the switch, and runs qemu.
# The script also keeps one ssh connection open for the testbed's commands, because an emulated processor needs seconds for each login.
set -u
# shellcheck disable=SC2153 # all capitals: from node.ts
for group in $GROUPS_OF_NODE; do echo $$ >"$group/cgroup.procs" || exit 1; done

keep_connection() {
  while sleep 1; do
    rm -f "$SOCKET"
    ip netns exec "$SWITCH" ssh -F none -q -M -N -S "$SOCKET" -i "$KEY" -o UserKnownHostsFile="$KNOWN_HOSTS" -o BatchMode=yes \
      -o KexAlgorithms=curve25519-sha256 -o ConnectTimeout=60 -o ServerAliveInterval=10 -o ServerAliveCountMax=12 "root@${ADDRESS%/*}"
  done
}

ip -n "$SWITCH" link delete "$NODE" 2>/dev/null
ip -n "$SWITCH" tuntap add "$NODE" mode tap && ip -n "$SWITCH" link set "$NODE" up || exit 1
sleep "$FIRMWARE"
[ -e "$CUT" ] || ip -n "$SWITCH" link set "$NODE" master "far-$NODE" 2>/dev/null ||
  ip -n "$SWITCH" link set "$NODE" master br0
keep_connection &

shared=()
[ -e "$SHARED_DISK" ] && shared=(-drive "file=$SHARED_DISK,format=raw,if=virtio,file.locking=off")

cd "$MACHINE" || exit 1
# norandmaps: qemu translates a program again whenever it runs at another address. no_timer_check: that check fails on a busy host.
ip netns exec "$SWITCH" qemu-system-x86_64 -accel tcg -cpu Nehalem -m 2G -uuid "$UUID" -nodefaults -display none -serial stdio \
  -kernel kernel -initrd initrd -append "root=/dev/vda rw console=ttyS0 quiet mitigations=off norandmaps no_timer_check crashkernel=256M $(cat parameters)" \
  -drive file=disk.qcow2,if=virtio "${shared[@]}" -device virtio-rng-pci -device i6300esb -monitor "unix:$MONITOR,server=on,wait=off" \
  -netdev "tap,id=cable,ifname=$NODE,script=no,downscript=no" -device "virtio-net-pci,netdev=cable,mac=$MAC,romfile="

ip -n "$SWITCH" link delete "$NODE"
kill 0 # the connection, and this script
