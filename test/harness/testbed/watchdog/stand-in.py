# The watchdog of a container: a pseudo-terminal as /dev/watchdog. Any byte arms or feeds it, and "V" disarms it.
import ctypes, os, re, select, subprocess, tty

RB_AUTOBOOT = 0x01234567

def read_timeout():
    with open('/etc/default/sbd') as settings:
        return int(re.search(r'^SBD_WATCHDOG_TIMEOUT=(\d+)', settings.read(), re.M)[1])

reader, device = os.openpty()
tty.setraw(device)
os.symlink(os.ttyname(device), '/dev/watchdog')
if os.fork():
    os._exit(0)  # tells systemd that the device exists

timeout = None
while select.select([reader], [], [], timeout)[0]:
    timeout = None if os.read(reader, 4096).endswith(b'V') else timeout or read_timeout()

# As at a loss of power, no last packet leaves, and all processes of the container are killed. The testbed then boots it again.
subprocess.run(['ip', 'link', 'set', 'eth0', 'down'])
with open('/var/log/watchdog-resets', 'a') as log:
    log.write('reset\n')
ctypes.CDLL(None).reboot(RB_AUTOBOOT)
