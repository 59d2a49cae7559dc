import { expect, it } from '@jest/globals';
import * as fc from 'fast-check';
import { formatTarget, parseTarget, type RestoreTarget } from '../../../backup/rules/target.ts';

const nowMs = Date.UTC(2026, 11, 19, 12);

it.each([
  ['latest', 'latest'],
  ['3/A1000060', '3/A1000060'],
  ['before_upgrade', 'before_upgrade'],
  ['P1D', 'P1D'],
  ['name:before_upgrade', 'before_upgrade'],
  ['name:latest', 'name:latest'],
  ['name:3/A1000060', 'name:3/A1000060'],
  ['2026-12-19 14:30+01', '2026-12-19 13:30:00+00'],
  ['2026-12-19T14:30:05.123456 UTC', '2026-12-19 14:30:05.123456+00'],
  ['2026-12-19 14:30:05.00001Z', '2026-12-19 14:30:05.000010+00'],
  ['2026-12-19 14:30:05.5Z', '2026-12-19 14:30:05.500+00'],
  ['10 minutes ago', '2026-12-19 11:50:00+00'],
])('--to "%s" is %s', (text, expected) => {
  const target = parseTarget(text, nowMs);
  expect('problem' in target ? target : formatTarget(target)).toBe(expected);
});

it.each([
  ...['now', 'yesterday', 'LATEST', 'before upgrade'].map((text) => [text, `write "name:${text}"`]),
  ['2026-02-30 10:00', 'does not exist'],
  ['name:', '1 to 63 bytes'],
  [`name:${'ü'.repeat(32)}`, '1 to 63 bytes'],
])('--to "%s" is refused', (text, cause) => {
  expect(parseTarget(text, nowMs)).toEqual({ problem: expect.stringContaining(cause) });
});

it('a printed target is read back equal, as the node of a restore does', async () => {
  const targets: fc.Arbitrary<RestoreTarget> = fc.oneof(
    fc.record({ kind: fc.constant('name'), name: fc.string({ minLength: 1, maxLength: 63 }) }),
    fc.record({ kind: fc.constant('time'), atMs: fc.integer({ min: 0, max: 4e12 }), micros: fc.nat(999) }),
  );
  await fc.assert(
    fc.property(targets, (target) => expect(parseTarget(formatTarget(target), nowMs)).toEqual(target)),
    { seed: 1 },
  );
});
