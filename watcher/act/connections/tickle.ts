// Sends "tickle ACKs". A client answers a packet with a wrong sequence number by an ACK with the true one. This node's
// kernel does not know the connection, and so replies with a reset that the client accepts.
// docs/decisions/0062-the-next-holder-resets-connections.md
import { isExecutableFile } from '../../../lib/host/files/disk.ts';
import { findAddressFamily } from '../../../lib/host/network/address.ts';
import { OperationalError, type Argv } from '../../../lib/host/processes/exec.ts';
import type { Client, Endpoint } from './ledger.ts';

// Node.js has no raw sockets. Linux's connection tracking calls the wrong ACK invalid, but lets a SYN-ACK pass, so a
// client gets both. Each host has its own socket, whose buffer holds the packets to a host that is gone. The pauses
// spare the queues of the network.
const program = `import os, socket, struct, sys, time
ACK, SYN_ACK, SO_SNDBUFFORCE = 0x10, 0x12, 32

def tickle_host(family, address, port, host, ports):
    pseudo_header = socket.inet_pton(family, address) + socket.inet_pton(family, host) + struct.pack('!HH', 6, 20)
    numbers = os.urandom(8)
    with socket.socket(family, socket.SOCK_RAW, socket.IPPROTO_TCP) as raw:
        raw.setsockopt(socket.SOL_SOCKET, SO_SNDBUFFORCE, 1 << 24)
        raw.setblocking(False)
        raw.bind((address, 0))
        for count, client_port in enumerate(ports, 1):
            for flags in ACK, SYN_ACK:
                header = struct.pack('!HH8sBBH', port, client_port, numbers, 5 << 4, flags, 1024)
                checksum = -int.from_bytes(pseudo_header + header, 'big') % 0xFFFF
                raw.sendto(header + struct.pack('!HH', checksum, 0), (host, 0))
            if count % 100 == 0:
                time.sleep(0.001)

def tickle(family, address, port, hosts):
    failure = None
    for host, ports in hosts:
        try:
            tickle_host(socket.AF_INET6 if family == 'ipv6' else socket.AF_INET, address, port, host, ports)
        except OSError as error:
            failure = 'no packet was sent from %s to %s: %s' % (address, host, error)
    sys.exit(failure)
`;

/** The input travels in base64 in one argument, for which Linux allows 128 KiB. */
const maxInputBytes = 90_000;

/** Every node has Python, for pcs and the fence agents. */
export function locatePython(): string {
  const path = ['/usr/libexec/platform-python', '/usr/bin/python3'].find(isExecutableFile);
  if (path === undefined) throw new OperationalError('/usr/bin/python3 is missing');
  return path;
}

/** Runs a program that may use raw sockets, and throws if it fails. */
export type RunPrivileged = (argv: Argv, input: string) => Promise<void>;

/** Throws if a host cannot be reached, as without a route. All other hosts are served even then. */
export function tickleClients(endpoint: Endpoint, clients: readonly Client[], run: RunPrivileged): Promise<unknown> {
  const hosts = [...Map.groupBy(clients, ([host]) => host)].map(([host, own]) => [host, own.map(([, port]) => port)]);
  const values = [findAddressFamily(endpoint.address), endpoint.address, endpoint.port, hosts];
  const input = `${program}\ntickle(*${JSON.stringify(values)})\n`;
  if (input.length <= maxInputBytes) return run([locatePython(), '-I', '-S', '-'], input);
  const halves = [clients.slice(0, clients.length >> 1), clients.slice(clients.length >> 1)];
  return Promise.all(halves.map((half) => tickleClients(endpoint, half, run)));
}
