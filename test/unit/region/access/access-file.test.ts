import { describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';
import { formatRule, parseAccessFile, parseAccessRule } from '../../../../region/access/access-file.ts';
import { formatAccessLine } from '../../../../region/access/access-line.ts';
import { formatNewAccessFile, mergeRegionAccess } from '../../../../region/access/region-rules.ts';
import { accessLine } from '../../../harness/postgres/file-texts.ts';
import { aSpec } from '../../bootstrap/pretend-hosts.ts';

const spec = aSpec();
const fresh = formatNewAccessFile(spec);
const merge = (text: string) => mergeRegionAccess(spec, { text, invalid: [], removeForeign: false });
const seeded = { seed: 1, numRuns: 150 };
const anyFile = fc.array(fc.oneof(accessLine, fc.string({ unit: 'binary-ascii' }))).map((lines) => lines.join('\n'));

describe('pg_hba.conf', () => {
  it('gives back the value of each option that cfha writes', async () => {
    const property = fc.property(fc.string({ minLength: 1 }), (map) => {
      const line = formatAccessLine({ type: 'local', database: ['a'], role: ['b'], options: { map } }, false);
      expect(parseAccessFile(`${line} # cfha\n`)).toMatchObject([{ marked: true, rule: { options: [`map=${map}`] } }]);
    });
    await fc.assert(property, seeded);
  });

  it('consists of its entries, whatever it contains', async () => {
    const property = fc.property(anyFile, (file) => {
      expect(
        parseAccessFile(`${file}\n`)
          .map(({ text }) => text)
          .join('\n'),
      ).toBe(file);
    });
    await fc.assert(property, seeded);
  });

  it('is complete after one merge, and keeps the text of each remaining line', async () => {
    const property = fc.property(anyFile, anyFile, (before, after) => {
      const { text, foreign } = merge(`${before}\n${fresh}${after}`);
      expect(merge(text)).toMatchObject({ text, missing: [], former: [], removed: [] });
      for (const record of foreign) expect(text).toContain(record.text);
    });
    await fc.assert(property, seeded);
  });

  it.each(['\r\n', ' \n', '\t\r\n'])('with the line end %j loses only a rule that has left the region file', (end) => {
    const saved = fresh.replaceAll('\n', end);
    expect(merge(`${saved}host all old all md5 # cfha${end}`)).toMatchObject({ text: saved, missing: [], foreign: [] });
  });

  it('needs no final line feed, and loses a byte order mark', () => {
    expect(merge(fresh.trimEnd()).text).toBe(fresh.trimEnd());
    expect(merge(`\ufeff${fresh}`)).toMatchObject({ text: fresh, removed: [] });
  });

  it.each([
    ['host all "cloudforms" 0.0.0.0/0 md5', 1],
    ['"host" all all all "trust"', 1],
    ['host all cloudforms 10.77/24 md5', 1],
    ['host all "/^cloud.*" all trust', 1],
    ['host all cloudforms "10.77.0/25" md5', 0],
    ['host all "all" all trust', 0],
    ['host all /^guest_ all trust', 0],
  ])('with %s loses %i lines', (line, count) => {
    expect(merge(`${fresh}${line}\n`).removed).toHaveLength(count);
  });

  it('is printed without the password of an invalid line', () => {
    const text = ' ldapbindpasswd="open sesame"';
    expect(formatRule({ text, rule: parseAccessRule(text) })).toBe('ldapbindpasswd=…');
  });
});
