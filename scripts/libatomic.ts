// Removes the dependency on libatomic.so.1 from Node's executable for x86-64. `cfha bootstrap` copies the executable to
// freshly installed hosts. A minimal Debian lacks the package libatomic1, so the executable would not start there. Node
// needs only one function of the library, and this script writes a replacement for that function into the executable.
// docs/decisions/0001-one-sealed-executable.md
import { executeFlag, loadSegmentType, parseElf, dynamicTags, type ElfFile } from './elf.ts';

const libatomicDependency = { library: 'libatomic.so.1', symbol: '__atomic_compare_exchange' };

// The machine code of `bool __atomic_compare_exchange(size_t size, void *at, void *expected, void *desired, int, int)`,
// for size 8 only. Every caller in Node 26 (V8's tables of code pointers) uses that size. Another size ends the process
// with SIGILL.
const replacementCode = Buffer.from(
  [
    '4883ff08', // cmp  $8, %rdi
    '7514', //     jne  other
    '488b02', //   mov  (%rdx), %rax
    '488b09', //   mov  (%rcx), %rcx
    'f0480fb10e', // lock cmpxchg %rcx, (%rsi)
    '7403', //     je   done
    '488902', //   mov  %rax, (%rdx)
    '0f94c0', //   done: sete %al
    'c3', //       ret
    '0f0b', //     other: ud2
  ].join(''),
  'hex',
);

const versionNeedsTag = 0x6ffffffe;
const jumpSlotRelocation = 7;
const relativeRelocation = 8;

/**
 * Removes the dependency on libatomic from an executable's bytes, in place. Throws if the ELF structure is not as
 * expected.
 */
export function removeLibatomic(elf: Buffer): void {
  const file = parseElf(elf);
  const needed = file.entries.filter((entry) => entry.tag === dynamicTags.needed);
  const index = needed.findIndex((entry) => file.text(entry.value) === libatomicDependency.library);
  const entry = needed[index];
  const other = needed[index + 1];
  if (entry === undefined) return;
  if (elf.readUInt16LE(18) !== 62)
    throw new Error(`${libatomicDependency.library} is needed, but the executable is not for x86-64`);
  if (other === undefined) throw new Error(`no library is needed after ${libatomicDependency.library}`);
  redirectAtomicCalls(file, writeReplacementCode(file));
  replaceVersionRequirement(file);
  // libatomic's DT_NEEDED entry is overwritten with the name of another required library. The duplicate entry is
  // harmless: the loader loads each library only once.
  elf.writeBigUInt64LE(BigInt(other.value), entry.at + 8);
}

/** Writes the replacement function into the unused end of the last code page. Returns the function's address. */
function writeReplacementCode({ elf, segments }: ElfFile): number {
  const text = segments.find(({ type, flags }) => type === loadSegmentType && (flags & executeFlag) !== 0);
  if (text === undefined) throw new Error('the executable has no code');
  const start = Math.ceil(text.size / 16) * 16;
  const size = start + replacementCode.length;
  if (Math.ceil(size / 4096) !== Math.ceil(text.size / 4096))
    throw new Error('the last code page has no room for the replacement function');
  replacementCode.copy(elf, text.offset + start);
  for (const field of [32, 40]) elf.writeBigUInt64LE(BigInt(size), text.at + field);
  return text.address + start;
}

/**
 * Makes calls of the libatomic function use the replacement. The executable is position-independent, so the loader
 * must add its base to the replacement's address.
 */
function redirectAtomicCalls(file: ElfFile, address: number): void {
  const { elf, fileOffset, readTag, text } = file;
  const first = fileOffset(readTag(dynamicTags.pltRelocations));
  const count = readTag(dynamicTags.pltRelocationsSize) / 24;
  const all = Array.from({ length: count }, (_, i) => first + i * 24);
  const readSymbolName = (at: number): string =>
    text(elf.readUInt32LE(fileOffset(readTag(dynamicTags.symbols)) + elf.readUInt32LE(at + 12) * 24));
  const ours = all.filter(
    (at) => elf.readUInt32LE(at + 8) === jumpSlotRelocation && readSymbolName(at) === libatomicDependency.symbol,
  );
  const [at] = ours;
  if (at === undefined) throw new Error(`${libatomicDependency.symbol} is not called as expected`);
  elf.writeBigUInt64LE(BigInt(relativeRelocation), at + 8);
  elf.writeBigUInt64LE(BigInt(address), at + 16);
}

/**
 * Replaces the version requirement for libatomic by a copy of another library's requirement, so that the loader does
 * not look for libatomic.
 */
function replaceVersionRequirement({ elf, fileOffset, readTag, text }: ElfFile): void {
  let at = fileOffset(readTag(versionNeedsTag));
  const records = [at];
  for (let next = elf.readUInt32LE(at + 12); next > 0; next = elf.readUInt32LE(at + 12)) {
    at += next;
    records.push(at);
  }
  const isAtomic = (record: number): boolean => text(elf.readUInt32LE(record + 4)) === libatomicDependency.library;
  const ours = records.find(isAtomic);
  const other = records.find((record) => !isAtomic(record));
  if (ours === undefined || other === undefined) throw new Error('the versions of the libraries are not as expected');
  if (elf.readUInt16LE(ours + 2) !== 1)
    throw new Error(`more than one version of ${libatomicDependency.library} is needed`);
  elf.copy(elf, ours + 4, other + 4, other + 8);
  const ourVersion = ours + elf.readUInt32LE(ours + 8);
  const otherVersion = other + elf.readUInt32LE(other + 8);
  elf.copy(elf, ourVersion, otherVersion, otherVersion + 4); // hash
  elf.copy(elf, ourVersion + 8, otherVersion + 8, otherVersion + 12); // name
}
