import { describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';
import { changeIncludeLine } from '../../../../../agent/rules/settings/include-line.ts';
import {
  appendConfigLines,
  parseConfigText,
  quoteConfigValue,
  removeConfigLines,
} from '../../../../../lib/postgres/settings/config-text.ts';
import { settingLine } from '../../../../harness/postgres/file-texts.ts';

const seeded = { seed: 1, numRuns: 200 };
const anyText = fc.oneof(fc.string({ unit: 'binary-ascii' }), fc.string({ unit: 'binary' }));
const anyValue = anyText.filter((text) => !text.includes('\0'));
const anyFile = fc.array(fc.oneof(settingLine, anyText)).map((lines) => lines.join('\n'));

describe('a configuration file', () => {
  it('gives back each value that is appended', async () => {
    const property = fc.property(anyFile, anyValue, (file, value) => {
      const text = appendConfigLines(file, [`added = ${quoteConfigValue(value)}`]);
      expect(parseConfigText(text)).toMatchObject([...parseConfigText(file), { name: 'added', value }]);
    });
    await fc.assert(property, seeded);
  });

  it('keeps all other text when a setting is removed', async () => {
    const property = fc.property(anyFile, anyFile, (before, after) => {
      const text = `${before}\n Removed\t'x' \r\n${after}`;
      expect(removeConfigLines(text, ({ name }) => name === 'removed')).toBe(`${before}\n${after}`);
    });
    await fc.assert(property, seeded);
  });

  it('has the include line of the agent once, also after an editor has changed the line end', async () => {
    const property = fc.property(anyFile, anyValue, (file, path) => {
      const saved = changeIncludeLine(`${file}\n`, path, true).replace(/\n$/, ' \r\n');
      expect(changeIncludeLine(saved, path, true)).toBe(saved);
      expect(changeIncludeLine(saved, path, false)).toBe(`${file}\n`);
    });
    await fc.assert(property, seeded);
  });
});
