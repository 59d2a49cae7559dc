// Watches the switch of a testbed for connections to PostgreSQL that begin in clear text.
import { text } from 'node:stream/consumers';
import type { Layout } from '../layout.ts';
import { exitCode, start } from '../processes.ts';

// The kernel's filter lets through TCP segments to port 5432, in IPv6 (0x86dd) and IPv4, each with its first 160 bytes.
// https://www.postgresql.org/docs/current/protocol-message-formats.html (StartupMessage, SSLRequest)
const program = `
import ctypes, signal, socket, struct
code = [(0x28, 0, 0, 12), (0x15, 0, 4, 0x86dd), (0x30, 0, 0, 20), (0x15, 0, 9, 6), (0x28, 0, 0, 56), (0x05, 0, 0, 5),
        (0x15, 0, 6, 0x0800), (0x30, 0, 0, 23), (0x15, 0, 4, 6), (0xb1, 0, 0, 14), (0x48, 0, 0, 16),
        (0x15, 0, 1, 5432), (0x06, 0, 0, 160), (0x06, 0, 0, 0)]
steps = ctypes.create_string_buffer(b''.join(struct.pack('HBBI', *one) for one in code))
wire = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3))
wire.setsockopt(socket.SOL_SOCKET, 26, struct.pack('HL', len(code), ctypes.addressof(steps)))
wire.bind(('br0', 0))
wire.setsockopt(263, 1, struct.pack('iHH8s', socket.if_nametoindex('br0'), 1, 0, b''))
def end(*_):
    _, lost = struct.unpack('II', wire.getsockopt(263, 6, 8))
    print('lost', lost, flush=True)
    raise SystemExit
signal.signal(signal.SIGTERM, end)
print('watching', flush=True)
while True:
    frame = wire.recv(65536)
    is_ipv6 = frame[12:14] == b'\\x86\\xdd'
    tcp = 54 if is_ipv6 else 14 + (frame[14] & 15) * 4
    source = socket.inet_ntop(socket.AF_INET6, frame[22:38]) if is_ipv6 else socket.inet_ntoa(frame[26:30])
    data = frame[tcp + (frame[tcp + 12] >> 4) * 4:]
    if len(data) < 8: continue
    length, major = struct.unpack('>IH', data[:6])
    if data[:8] == b'\\0\\0\\0\\x08\\x04\\xd2\\x16\\x2f': print('request', source, flush=True)
    elif length < 10000 and major == 3: print('clear', source, flush=True)
`;

export type Startups = Readonly<{
  /** The sources of start-up packets in clear text. */
  clear: readonly string[];
  /** The sources of requests for TLS. */
  encrypted: readonly string[];
  /** Packets that the watcher did not see. */
  lost: number;
}>;

/** Returns the start-up packets that passed the switch while `play` ran. The watcher also ends if `play` throws. */
export async function watchStartups(layout: Layout, play: () => Promise<void>): Promise<Startups> {
  const child = start(
    { file: 'ip', args: ['netns', 'exec', layout.netns('switch'), 'python3', '-c', program] },
    { stdio: ['ignore', 'pipe', 'inherit'] },
  );
  const output = child.stdout ? text(child.stdout) : Promise.resolve('');
  try {
    await play();
  } finally {
    child.kill('SIGTERM');
    await exitCode(child);
  }
  const lines = (await output).split('\n').map((line) => line.split(' '));
  const valuesOf = (name: string) => lines.flatMap(([first, value = '']) => (first === name ? [value] : []));
  const [lost = 'nothing'] = valuesOf('lost');
  return { clear: valuesOf('clear'), encrypted: valuesOf('request'), lost: Number(lost) };
}
