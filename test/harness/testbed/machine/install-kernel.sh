#!/bin/sh
# Runs on a container: installs what the node needs to boot as a machine. Arguments: its address with prefix, then the packages.
set -eu
address=$1
shift

apt-get -qq update
INITRD=No DEBIAN_FRONTEND=noninteractive apt-get -qq -y --no-install-recommends install "$@" >/dev/null
mkdir -p /machine
cp /vmlinuz /machine/kernel
mktirfs -o /machine/initrd -m no -M no --include-modules=virtio_pci,virtio_blk,virtio_net,virtio-rng,crc32c_generic,ext4 "$(ls /lib/modules)"

# As with any network service, the link goes down at shutdown: a unit that stops too late has no network.
cat >/etc/systemd/system/testbed-network.service <<UNIT
[Unit]
Description=The address of this machine
ConditionVirtualization=!container
DefaultDependencies=no
Before=network.target network-online.target shutdown.target
Conflicts=shutdown.target
Wants=network.target

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=ip address add $address dev eth0
ExecStart=ip link set eth0 up
ExecStop=ip link set eth0 down

[Install]
WantedBy=multi-user.target
UNIT
systemctl --quiet enable testbed-network.service
systemctl --quiet mask serial-getty@.service
