// Reads every packet on the switch of a testbed, as another host on the network could.
import { once } from 'node:events';
import type { Layout } from '../layout.ts';
import { exitCode, start } from '../processes.ts';

// packet(7): 263 is SOL_PACKET, with PACKET_ADD_MEMBERSHIP (1) and PACKET_STATISTICS (6). 33 is SO_RCVBUFFORCE.
const program = `
import json, signal, socket, struct, sys
words = json.load(sys.stdin)
wire = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3))
wire.setsockopt(socket.SOL_SOCKET, 33, 1 << 29)
wire.bind(('br0', 0))
wire.setsockopt(263, 1, struct.pack('iHH8s', socket.if_nametoindex('br0'), 1, 0, b''))
wire.settimeout(0.05)
ending, found = [], set()
signal.signal(signal.SIGTERM, lambda *_: ending.append(True))
print('listening', file=sys.stderr, flush=True)
while True:
    try: frame = wire.recv(1 << 17)
    except socket.timeout:
        if ending: break
        continue
    found.update(name for name, word in words.items() if word.encode() in frame)
_, lost = struct.unpack('II', wire.getsockopt(263, 6, 8))
print(json.dumps({'found': sorted(found), 'lost': lost}))
`;

/** `found`: the names of the words that a packet has had. `lost`: the packets that were not read. */
export type Overheard = Readonly<{ found: readonly string[]; lost: number }>;

/** Searches the packets for the words while `play` runs. The end needs a moment without traffic. */
export async function overhear(
  layout: Layout,
  words: Readonly<Record<string, string>>,
  play: () => Promise<unknown>,
): Promise<Overheard> {
  const child = start(
    { file: 'ip', args: ['netns', 'exec', layout.netns('switch'), 'python3', '-c', program] },
    { stdio: ['pipe', 'pipe', 'pipe'] },
  );
  const { stdin, stdout, stderr } = child;
  if (stdin === null || stdout === null || stderr === null) throw new Error('the listener has no pipes');
  stdin.end(JSON.stringify(words));
  const output = stdout.toArray();
  const [first] = (await once(stderr, 'data')) as [Buffer];
  if (!first.toString().startsWith('listening')) throw new Error(`the listener has failed: ${first.toString()}`);
  try {
    await play();
  } finally {
    child.kill('SIGTERM');
    await exitCode(child);
  }
  return JSON.parse((await output).join('')) as Overheard;
}
