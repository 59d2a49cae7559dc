// The pages in pg_prewarm's file autoprewarm.blocks, which has an unsorted line for each buffer. A bitmap keeps
// millions of them small.

/** `first` and `count` are pages within `file`, which is relative to its tablespace. */
export type PageRange = {
  readonly tablespace: string;
  readonly file: string;
  readonly first: number;
  readonly count: number;
};

export type PageSet = {
  /** Takes the next part of the file, which may end within a line. */
  readonly add: (text: string) => void;
  readonly listRanges: () => IteratorObject<PageRange>;
};

/** Database, tablespace, file, fork and page (apw_dump_now in autoprewarm.c). Only digits reach a path. */
const linePattern = /^(\d{1,10}),(\d{1,10}),(\d{1,10}),([012]),(\d{1,10})$/gm;
const forkSuffixes = ['', '_fsm', '_vm'];
const maxRangePages = 32;
/** Enough for terabytes of tables. Further files are left out. */
const [maxBitmapBytes, maxFiles] = [64 * 1024 ** 2, 200_000];

/** `segmentPages`: the pages in a full file. */
export function createPageSet(segmentPages: number): PageSet {
  const bitmaps = new Map<string, Uint8Array>();
  let [rest, bytes] = ['', 0];
  const mark = (key: string, page: number): void => {
    let bits = bitmaps.get(key) ?? new Uint8Array();
    const at = page >> 3;
    if (at >= bits.length) {
      if (bytes > maxBitmapBytes || bitmaps.size > maxFiles) return;
      const grown = new Uint8Array(2 ** Math.ceil(Math.log2(at + 1)));
      grown.set(bits);
      bytes += grown.length - bits.length;
      bitmaps.set(key, (bits = grown));
    }
    bits[at] = (bits[at] ?? 0) | (1 << (page & 7));
  };
  return {
    add: (part) => {
      const text = rest + part;
      const end = text.lastIndexOf('\n') + 1;
      rest = text.slice(end, end + 100);
      for (const [, database = '', tablespace = '', file = '', fork, page] of text
        .slice(0, end)
        .matchAll(linePattern)) {
        const segment = Math.floor(Number(page) / segmentPages);
        const name = `${file}${forkSuffixes[Number(fork)] ?? ''}${segment === 0 ? '' : `.${segment}`}`;
        mark(`${tablespace} ${database}/${name}`, Number(page) % segmentPages);
      }
    },
    *listRanges() {
      for (const [key, bits] of bitmaps) {
        const [tablespace = '', file = ''] = key.split(' ');
        for (const run of listRuns(bits)) yield { tablespace, file, ...run };
      }
    },
  };
}

function* listRuns(bits: Uint8Array): Generator<Pick<PageRange, 'first' | 'count'>> {
  const has = (page: number): boolean => (((bits[page >> 3] ?? 0) >> (page & 7)) & 1) === 1;
  for (let first = 0; first < bits.length * 8;) {
    let count = 0;
    while (count < maxRangePages && has(first + count)) count++;
    if (count > 0) yield { first, count };
    first += Math.max(1, count);
  }
}
