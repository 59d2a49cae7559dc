// Reads a tool's large text file line by line. A manifest has a line for each file of the database, and must not fill
// the node's memory.
import { createReadStream } from 'node:fs';
import { megabyte } from '../../../lib/units/size.ts';

/** Calls `take` for each line. Returns false, and stops, at a line that is longer than `maxBytes`. */
export async function forEachLine(path: string, maxBytes: number, take: (line: string) => void): Promise<boolean> {
  let rest = Buffer.alloc(0);
  for await (const chunk of createReadStream(path, { highWaterMark: megabyte }) as AsyncIterable<Buffer>) {
    const bytes = Buffer.concat([rest, chunk]);
    let from = 0;
    for (let end = bytes.indexOf(10); end >= 0; from = end + 1, end = bytes.indexOf(10, from))
      take(bytes.toString('utf8', from, end));
    rest = bytes.subarray(from);
    if (rest.length > maxBytes) return false;
  }
  take(rest.toString());
  return true;
}
