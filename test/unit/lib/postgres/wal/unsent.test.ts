import { once } from 'node:events';
import {
  chmodSync,
  statSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { buildSegmentName } from '../../../../../lib/postgres/wal/timeline-history.ts';
import { formatSlotBundle, readSlotBundle, readWholeSegment } from '../../../../../lib/postgres/slots/bundle.ts';
import { createWalServer, greetWalServer, requestWal } from '../../../../../lib/postgres/wal/unsent/channel.ts';
import { appendWal } from '../../../../../lib/postgres/wal/unsent/receiver.ts';
import { readWalFrom } from '../../../../../lib/postgres/wal/unsent/source.ts';

const [segment, page] = [1024 ** 2, 8192];
const { uid, gid, username: name, homedir: home } = userInfo();
const user = { uid, gid, name, home };
const secret = Buffer.alloc(32, 1);

/**
 * Returns four segments with WAL up to `end`. The rest of its last page is zero, and the later pages are recycled ones.
 */
function buildWal(end: number, { filler = 7, systemId = 42n } = {}): Buffer {
  const wal = Buffer.alloc(4 * segment, filler);
  for (let at = 0; at < wal.length; at += page) {
    wal.writeUInt32LE(0x0002_d110, at);
    wal.writeUInt32LE(1, at + 4);
    wal.writeBigUInt64LE(BigInt(at < end ? at : at + 16 * segment), at + 8);
    wal.writeBigUInt64LE(systemId, at + 24);
    wal.writeUInt32LE(segment, at + 32);
  }
  return wal.fill(0, end, Math.ceil(end / page) * page);
}

let root = '';
const locate = (node: string, n: number, folder = '') =>
  join(root, node, 'pg_wal', folder, buildSegmentName(1, BigInt(n * segment), segment));

function store(node: string, wal: Buffer, count = 4): void {
  mkdirSync(join(root, node, 'pg_wal/archive_status'), { recursive: true });
  for (let n = 0; n < count; n++) writeFileSync(locate(node, n), wal.subarray(n * segment, (n + 1) * segment));
}

const load = (node: string): Buffer =>
  Buffer.concat(
    [0, 1, 2, 3].map((n) => locate(node, n)).flatMap((path) => (existsSync(path) ? readFileSync(path) : [])),
  );
const listMarks = () => readdirSync(join(root, 'standby/pg_wal/archive_status')).map((file) => file.slice(23));

let server: ReturnType<typeof createWalServer>;
let endpoint = { host: '127.0.0.1', port: 0, secret };
let logged: string[] = [];

beforeEach(async () => {
  [root, logged] = [mkdtempSync(join(tmpdir(), 'cfha-unsent-')), []];
  const owner = { data: join(root, 'primary'), user };
  server = createWalServer({
    secret,
    log: (line) => logged.push(line),
    read: (one) => readWalFrom(one, owner),
    readSlots: () => formatSlotBundle(readSlotBundle(owner, () => true)),
    readSegment: (name) => readWholeSegment(owner, name),
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  endpoint = { ...endpoint, port: (server.address() as { port: number }).port };
});

afterEach(() => {
  server.close();
  rmSync(root, { recursive: true });
});

const { signal } = new AbortController();

const standbyAt = (end: number, always = false) => ({
  data: join(root, 'standby'),
  user,
  systemId: '42',
  received: BigInt(end),
  replayed: BigInt(end),
  archivesAlways: () => always,
});

const fetchInto = (end: number, always = false) =>
  appendWal(standbyAt(end, always), (request) => requestWal(request, endpoint, signal));

describe('the unsent WAL', () => {
  it.each([
    ['within a page', segment + 5000, segment + 6000, []],
    ['from the start of a page', segment + 20 * page, segment + 22 * page + 100, []],
    ['from the end of a segment', 2 * segment, 2 * segment + 100, []],
    ['into segments that the standby lacks', segment + 300_000, 3 * segment + 9000, ['1.done', '2.done']],
    ['with nothing new', segment + 300_000, segment + 300_000, []],
  ])('arrives %s', async (_, have, end, marks) => {
    store('primary', buildWal(end));
    store('standby', buildWal(have), 2);
    expect(await fetchInto(have)).toBe(end - have);
    const pages = Math.ceil(end / page) * page;
    expect(load('standby').subarray(0, pages).equals(buildWal(end).subarray(0, pages))).toBe(true);
    expect(load('standby').length % segment).toBe(0);
    expect(listMarks()).toEqual(marks);
  });

  it('includes the zeros after a switch, and is marked for the archiver of a standby that archives', async () => {
    const wal = buildWal(segment + 9000).fill(0, segment + 9000, 2 * segment);
    store('primary', wal);
    writeFileSync(`${locate('primary', 1, 'archive_status')}.ready`, '');
    store('standby', buildWal(segment + 100));
    await fetchInto(segment + 100, true);
    expect(load('standby').equals(wal)).toBe(true);
    expect(listMarks()).toEqual(['1.ready']);
  });

  it('continues within the zeros of a switch whose record the standby has replayed', async () => {
    const wal = buildWal(2 * segment + 500).fill(0, segment + 9000, 2 * segment);
    store('primary', wal);
    store('standby', Buffer.concat([wal.subarray(0, 1.5 * segment), buildWal(0).subarray(1.5 * segment)]));
    const standby = { ...standbyAt(1.5 * segment), replayed: BigInt(2 * segment) };
    await appendWal(standby, (request) => requestWal(request, endpoint, signal));
    expect(load('standby').equals(wal)).toBe(true);
  });

  it.each([2 * segment, segment + 2 * page])(
    'ends at byte %i, where pages of an earlier timeline follow',
    async (end) => {
      const wal = buildWal(3 * segment);
      for (let at = end; at < wal.length; at += page) wal.writeUInt32LE(0, at + 4);
      store('primary', wal);
      store('standby', buildWal(segment + 100));
      expect(await fetchInto(segment + 100)).toBe(end - segment - 100);
    },
  );

  it('gets the group’s rights of the data directory', async () => {
    store('primary', buildWal(2 * segment + 100));
    store('standby', buildWal(segment + 100), 2);
    chmodSync(join(root, 'standby'), 0o750);
    await fetchInto(segment + 100);
    expect(statSync(locate('standby', 2)).mode & 0o777).toBe(0o640);
  });

  it.each([
    ['another history', { filler: 8 }, /differs from this node’s/],
    ['another database system', { systemId: 43n }, /its pg_wal lacks 0\/1\w+ of timeline 1/],
  ])('of %s changes nothing', async (_, other, error) => {
    store('primary', buildWal(3 * segment, other));
    store('standby', buildWal(segment + 300_000));
    await expect(fetchInto(segment + 300_000)).rejects.toThrow(error);
    expect(load('standby').equals(buildWal(segment + 300_000))).toBe(true);
  });

  it('that breaks off leaves a prefix, and no mark on the unfinished segment', async () => {
    store('primary', buildWal(4 * segment - 100));
    store('standby', buildWal(segment + 100));
    const broken = appendWal(standbyAt(segment + 100), async function* (request) {
      const all = await buffer(requestWal(request, endpoint, signal));
      yield all.subarray(0, 1.5 * segment);
      throw new Error('reset');
    });
    await expect(broken).rejects.toThrow('reset');
    const prefix = (wal: Buffer) => wal.subarray(0, 2.5 * segment);
    expect(prefix(load('standby')).equals(prefix(load('primary')))).toBe(true);
    expect(listMarks()).toEqual(['1.done']);
  });
});

it('the channel serves only a node with the same key', async () => {
  await greetWalServer(endpoint, signal);
  await expect(greetWalServer({ ...endpoint, secret: Buffer.alloc(32, 2) }, signal)).rejects.toThrow();
  expect(logged).toEqual([]);
});
