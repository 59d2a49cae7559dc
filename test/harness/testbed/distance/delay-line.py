"""Usage: delay-line.py MILLISECONDS TAP TAP

Creates two taps, and passes each frame from one to the other after a delay. Returns when the taps exist, and goes on in the background.
This is Python because Node has no ioctl.
"""
import collections
import fcntl
import os
import select
import struct
import sys
import time

TUNSETIFF, TUNSETOFFLOAD = 0x400454CA, 0x400454D0
IFF_TAP, IFF_NO_PI, IFF_VNET_HDR = 0x2, 0x1000, 0x4000
CHECKSUMS_AND_LARGE_SEGMENTS = 0x7  # one call then carries 64 kB of a base backup
LARGEST_FRAME = 70000


def create_tap(name):
    tap = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(tap, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TAP | IFF_NO_PI | IFF_VNET_HDR))
    fcntl.ioctl(tap, TUNSETOFFLOAD, CHECKSUMS_AND_LARGE_SEGMENTS)
    return tap


def relay(delay, other_end):
    under_way = collections.deque()
    while True:
        wait = max(0, under_way[0][0] - time.monotonic()) if under_way else None
        for tap in select.select(other_end, [], [], wait)[0]:
            under_way.append((time.monotonic() + delay, other_end[tap], os.read(tap, LARGEST_FRAME)))
        while under_way and under_way[0][0] <= time.monotonic():
            try:
                os.write(*under_way.popleft()[1:])
            except OSError:
                pass  # that end is not up yet, so the frame is lost as on any link


near, far = map(create_tap, sys.argv[2:])
if os.fork() == 0:
    os.setsid()
    os.closerange(0, 3)
    os.nice(-20)  # the machine's load must not add to the delay
    relay(float(sys.argv[1]) / 1000, {near: far, far: near})
