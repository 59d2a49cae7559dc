// Lists the members of a tar file in one pass, and reads the first bytes of chosen ones. tar(1) would need a second pass
// for that. https://www.gnu.org/software/tar/manual/html_node/Standard.html, and `pax` of POSIX.
import { readAtPosition } from '../../../lib/host/files/bounded-read.ts';
import { decodeLosslessly } from '../../../lib/host/files/lossless-text.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { runStreamed } from '../../../lib/host/processes/spawn.ts';

/** `target`: that of a link. */
export type TarMember = Readonly<{
  name: string;
  kind: 'file' | 'directory' | 'link' | 'other';
  target: string;
  bytes: number;
  head?: Buffer;
}>;

/** Returns how many bytes of a file are wanted; undefined for none. */
type HeadLimit = (name: string) => number | undefined;

/** Asks for ascending ranges of the file, so that it can read a stream too. */
type Reading<T> = Generator<Readonly<{ at: number; length: number }>, T, Buffer>;

const compressions = [
  ['1f8b', 'gzip'],
  ['425a68', 'bzip2'],
  ['fd377a585a00', 'xz'],
  ['28b52ffd', 'zstd'],
  ['4c5a4950', 'lzip'],
] as const;

/** Returns the program that has compressed the file, which is also the name of tar's option. */
export function findCompression(handle: number): string | undefined {
  const start = readAtPosition(handle, 0, 6).toString('hex');
  return compressions.find(([magic]) => start.startsWith(magic))?.[1];
}

const block = 512;
const maxExtensionBytes = 2 ** 24;
const roundUp = (bytes: number): number => Math.ceil(bytes / block) * block;
const incomplete = (reason: string) => new OperationalError(`it is no complete tar file: ${reason}`);
const toText = (field: Buffer): string => decodeLosslessly(field).replace(/\0.*/s, '');

/** GNU tar writes a large number in binary, and marks it by the highest bit. */
function toNumber(field: Buffer): number {
  if (field[0] === 0x80) return field.subarray(1).reduce((sum, byte) => sum * 256 + byte, 0);
  return expectSize(Number(`0o0${toText(field).trim()}`));
}

function expectSize(size: number): number {
  if (!Number.isSafeInteger(size) || size < 0) throw incomplete('invalid header');
  return size;
}

function* read(at: number, length: number): Reading<Buffer> {
  const bytes = yield { at, length };
  if (bytes.length < length) throw incomplete('unexpected end of data');
  return bytes;
}

/** The fields of a header, by the names that they have in an extended header. */
type Fields = Map<string, string>;

function parseHeader(header: Buffer): Fields {
  const sum = header.reduce((total, byte, at) => total + (at >= 148 && at < 156 ? 32 : byte), 0);
  if (sum !== toNumber(header.subarray(148, 156))) throw incomplete('bad checksum');
  const text = (at: number, length: number): string => toText(header.subarray(at, at + length));
  const prefix = text(257, 6) === 'ustar' ? text(345, 155) : '';
  const fields = new Map([
    ['path', prefix === '' ? text(0, 100) : `${prefix}/${text(0, 100)}`],
    ['linkpath', text(157, 100)],
    ['size', String(toNumber(header.subarray(124, 136)))],
    ['type', text(156, 1) || '0'],
  ]);
  if (fields.get('type') === 'S') fields.set('GNU.sparse.size', String(toNumber(header.subarray(483, 495))));
  return fields;
}

/** Returns the fields of the next member. */
function parseExtension(type: string, content: Buffer): Fields {
  if (type === 'L' || type === 'K') return new Map([[type === 'L' ? 'path' : 'linkpath', toText(content)]]);
  return parseRecords(type === 'x' ? content : Buffer.alloc(0));
}

/** A record of pax is `LENGTH KEY=VALUE` and a line feed. */
function parseRecords(content: Buffer): Fields {
  const fields: Fields = new Map();
  for (let rest = content; rest.length > 0;) {
    const length = Number.parseInt(rest.toString('latin1', 0, 20), 10);
    const [, key, value = ''] = /^\d+ ([^=]+)=(.*)\n$/s.exec(decodeLosslessly(rest.subarray(0, length))) ?? [];
    if (key === undefined) throw incomplete('invalid header');
    fields.set(key, value);
    rest = rest.subarray(length);
  }
  return fields;
}

/** Returns the fields of a member and the position of its content; undefined at the end of the archive. */
function* readHeaders(from: number): Reading<Readonly<{ fields: Fields; at: number }> | undefined> {
  let extended: Fields = new Map();
  for (let at = from; ;) {
    const header = yield* read(at, block);
    if (header.every((byte) => byte === 0)) return undefined;
    const own = parseHeader(header);
    const [type = '', size] = [own.get('type'), Number(own.get('size'))];
    at += block;
    if (!'LKxg'.includes(type))
      return { fields: new Map([...own, ...extended]), at: yield* skipSparseMap(type, header, at) };
    if (size > maxExtensionBytes) throw incomplete('invalid header');
    extended = new Map([...extended, ...parseExtension(type, yield* read(at, size))]);
    at += roundUp(size);
  }
}

function* skipSparseMap(type: string, header: Buffer, from: number): Reading<number> {
  let at = from;
  for (let hasMore = type === 'S' && header[482] !== 0; hasMore; at += block)
    hasMore = (yield* read(at, block))[504] !== 0;
  return at;
}

function findKind(type: string, name: string): TarMember['kind'] {
  if (type === '5' || (type === '0' && name.endsWith('/'))) return 'directory';
  if (type === '2') return 'link';
  return '017S'.includes(type) ? 'file' : 'other';
}

function describeMember(fields: Fields): Readonly<{ member: TarMember; stored: number; hasContent: boolean }> {
  const get = (...keys: readonly string[]): string => keys.map((key) => fields.get(key)).find(Boolean) ?? '';
  const [type, name] = [get('type'), get('GNU.sparse.name', 'path')];
  const bytes = expectSize(Number(get('GNU.sparse.realsize', 'GNU.sparse.size', 'size')));
  const member = { name, kind: findKind(type, name), target: get('linkpath'), bytes };
  const stored = '123456'.includes(type) ? 0 : expectSize(Number(get('size')));
  return { member, stored, hasContent: member.kind === 'file' && type !== '1' };
}

function* readMembers(limitOf: HeadLimit): Reading<readonly TarMember[]> {
  const members: TarMember[] = [];
  for (let next = yield* readHeaders(0); next !== undefined;) {
    const { member, stored, hasContent } = describeMember(next.fields);
    const limit = hasContent ? limitOf(member.name) : undefined;
    if (limit === undefined) members.push(member);
    else {
      // The wanted files have a hole only at their end, so the map of a sparse file is one block, and is not needed.
      const map = next.fields.has('GNU.sparse.major') ? Math.min(block, stored) : 0;
      const content = yield* read(next.at + map, Math.min(limit, stored - map));
      members.push({ ...member, head: Buffer.concat([content], Math.min(limit, member.bytes)) });
    }
    next = yield* readHeaders(next.at + roundUp(stored));
  }
  return members;
}

function finish<T>(
  reading: Reading<T>,
  first: ReturnType<Reading<T>['next']>,
  get: (at: number, length: number) => Buffer,
): T {
  let step = first;
  while (step.done !== true) step = reading.next(get(step.value.at, step.value.length));
  return step.value;
}

async function readUnpacked<T>(reading: Reading<T>, program: string, inputHandle: number): Promise<T> {
  const failed = new AbortController();
  let [step, position, held] = [reading.next(), 0, Buffer.alloc(0)];
  const take = (chunk: Buffer): void => {
    while (step.done !== true) {
      const from = step.value.at - position;
      held = Buffer.concat([held, chunk.subarray(from + held.length, from + step.value.length)]);
      if (held.length < step.value.length) break;
      [step, held] = [reading.next(held), Buffer.alloc(0)];
    }
    position += chunk.length;
  };
  const onOutput = (chunk: Buffer): void => {
    try {
      if (!failed.signal.aborted) take(chunk);
    } catch (error) {
      failed.abort(error);
    }
  };
  const { code, failure } = await runStreamed({ argv: [program, '-dc'], inputHandle, onOutput, signal: failed.signal });
  failed.signal.throwIfAborted();
  if (failure === 'not found') throw new OperationalError(`${program} cannot unpack it: that program is missing`);
  const result = finish(reading, step, () => held);
  if (code !== 0) throw new OperationalError(`${program} cannot unpack it`);
  return result;
}

/** Throws `OperationalError` for a file that is no complete archive. */
export async function listTarMembers(handle: number, limitOf: HeadLimit): Promise<readonly TarMember[]> {
  const [reading, program] = [readMembers(limitOf), findCompression(handle)];
  if (program !== undefined) return readUnpacked(reading, program, handle);
  return finish(reading, reading.next(), (at, length) => readAtPosition(handle, at, length));
}
