// Reads the segments and the dynamic section of an ELF executable.
// https://refspecs.linuxfoundation.org/elf/gabi4+/contents.html

export const loadSegmentType = 1;
export const dynamicSegmentType = 2;
export const executeFlag = 1;
export const dynamicTags = {
  end: 0,
  needed: 1,
  strings: 5,
  symbols: 6,
  pltRelocationsSize: 2,
  pltRelocations: 23,
} as const;

/**
 * A program header. `at`: the header's own offset in the file. `offset`, `address`, `size`: its fields p_offset,
 * p_vaddr and p_filesz.
 */
export type Segment = Readonly<{
  at: number;
  type: number;
  flags: number;
  offset: number;
  address: number;
  size: number;
}>;
type DynamicEntry = Readonly<{ at: number; tag: number; value: number }>;

export function parseElf(elf: Buffer) {
  const word = (at: number): number => Number(elf.readBigUInt64LE(at));
  const segments = Array.from({ length: elf.readUInt16LE(56) }, (_, i): Segment => {
    const at = word(32) + i * elf.readUInt16LE(54);
    const type = elf.readUInt32LE(at);
    const flags = elf.readUInt32LE(at + 4);
    return { at, type, flags, offset: word(at + 8), address: word(at + 16), size: word(at + 32) };
  });
  const fileOffset = (address: number): number => {
    const within = ({ type, address: from, size }: Segment) =>
      type === loadSegmentType && address >= from && address < from + size;
    const segment = segments.find(within);
    if (segment === undefined) throw new Error(`no segment of the executable holds address ${address.toString(16)}`);
    return address - segment.address + segment.offset;
  };
  const entries = readDynamicEntries(
    word,
    segments.find((segment) => segment.type === dynamicSegmentType)?.offset ?? 0,
  );
  const readTag = (tag: number): number => entries.find((entry) => entry.tag === tag)?.value ?? 0;
  const text = (offset: number): string => {
    const at = fileOffset(readTag(dynamicTags.strings)) + offset;
    return elf.toString('latin1', at, elf.indexOf(0, at));
  };
  return { elf, word, segments, fileOffset, entries, readTag, text };
}

export type ElfFile = ReturnType<typeof parseElf>;

function readDynamicEntries(word: (at: number) => number, offset: number): readonly DynamicEntry[] {
  const entries: DynamicEntry[] = [];
  for (let at = offset; offset > 0 && word(at) !== dynamicTags.end; at += 16)
    entries.push({ at, tag: word(at), value: word(at + 8) });
  return entries;
}
