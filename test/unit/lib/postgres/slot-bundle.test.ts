// A bundle of slots comes from another host, and its names become paths.
import { expect, it } from '@jest/globals';
import { parseSlotBundle } from '../../../../lib/postgres/slots/bundle.ts';

function formatSlotLine(name: string): string {
  const state = Buffer.alloc(200);
  state.writeUInt32LE(0x1051ca1, 0);
  state.writeUInt32LE(184, 12);
  state.write(name, 16);
  return `slot ${state.toString('base64')}`;
}

const whole = `${formatSlotLine('cdc')}
file pg_logical/snapshots/0-3000028.snap AA==
segment 000000010000000000000003
end 16777216
`;

it('reads a whole bundle', () => {
  expect(parseSlotBundle(whole)).toMatchObject({ slots: [{ name: 'cdc' }], segments: ['000000010000000000000003'] });
});

it.each([
  ['breaks off', whole.slice(0, -10)],
  ['has a slot with a path', `${formatSlotLine('../global')}\n${whole}`],
  ['has a cut state', whole.replace(/....\n/, '\n')],
  ['has a file elsewhere', whole.replace('pg_logical/snapshots/0-3000028.snap', 'postgresql.auto.conf')],
  ['has a mapping with a path', whole.replace('snapshots/0-3000028.snap', 'mappings/map-1/../../../PG_VERSION')],
  ['has a segment with a path', whole.replace('segment ', 'segment ../')],
])('refuses a bundle that %s', (_, text) => {
  expect(() => parseSlotBundle(text)).toThrow('incomplete or invalid');
});
