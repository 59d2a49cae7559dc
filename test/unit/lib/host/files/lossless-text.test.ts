import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';
import { rewriteFile } from '../../../../../lib/host/files/disk.ts';
import { decodeLosslessly, encodeLosslessly } from '../../../../../lib/host/files/lossless-text.ts';

const folder = mkdtempSync(join(tmpdir(), 'cfha-lossless-'));
afterAll(() => rmSync(folder, { recursive: true }));

describe('a text in any encoding', () => {
  it('gives its bytes back', async () => {
    const utf8 = fc.string({ unit: 'binary' }).map((text) => Buffer.from(text));
    const mixed = fc.array(fc.oneof(fc.uint8Array(), utf8)).map((parts) => Buffer.concat(parts));
    await fc.assert(
      fc.property(mixed, (bytes) => encodeLosslessly(decodeLosslessly(bytes)).equals(bytes)),
      { seed: 1, numRuns: 300 },
    );
  });

  it('keeps its bytes when a line in UTF-8 is added', () => {
    const [file, before] = [join(folder, 'file'), Buffer.from('Straße\r\n', 'latin1')];
    writeFileSync(file, before);
    rewriteFile(file, (text) => `${text}Grüße 💾\n`);
    expect(readFileSync(file)).toEqual(Buffer.concat([before, Buffer.from('Grüße 💾\n')]));
  });
});
