import { expect, it } from '@jest/globals';
import { expandRestoreCommand } from '../../../../../lib/postgres/wal/restore-command.ts';

it('replaces each placeholder once, from left to right', () =>
  expect(expandRestoreCommand('date +%%f %%%f; cp /a/%f %p %r', '$wal', '%f')).toBe(
    'date +%f %$wal; cp /a/$wal %f $wal',
  ));
