import { expect, it } from '@jest/globals';
import { formatDirectives, formatUnit } from '../../../../../lib/host/system-files/unit-text.ts';

it('keeps the order of sections, directives and finished lines', () => {
  const text = formatUnit({
    comment: 'a',
    Unit: { After: 'b c' },
    Service: [{ Nice: 1 }, 'UMask=0077\n', { Nice: 2 }],
  });
  expect(text).toBe('# a\n[Unit]\nAfter=b c\n\n[Service]\nNice=1\nUMask=0077\nNice=2\n');
});

it.each([
  [
    { ExecStart: ['/50%/$a', '$b', 'c\\d', "it's", '', ';'] },
    String.raw`ExecStart='/50%%/$a' '$$b' 'c\\d' 'it\'s' '' ';'`,
  ],
  [{ ReadWritePaths: ['-/a b', '/$c'] }, "ReadWritePaths='-/a b' '/$c'"],
  [{ ConditionPathExists: '/a b%' }, 'ConditionPathExists=/a b%%'],
])('quotes %j for systemd', (directives, line) => {
  expect(formatDirectives(directives)).toBe(line);
});

it.each(['a\nUser=root', 'a\\'])('refuses %j, which would reach into another line', (User) => {
  expect(() => formatDirectives({ User })).toThrow('User of a systemd unit');
});
