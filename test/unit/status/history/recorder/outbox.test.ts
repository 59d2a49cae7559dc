import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { isRootControlledFile } from '../../../../../lib/host/files/as-owner.ts';

it('the command for events is never a program that another user can change', () => {
  const folder = mkdtempSync(join(tmpdir(), 'cfha-'));
  symlinkSync('/usr/bin/env', join(folder, 'send'));
  const found = [join(folder, 'send'), '/usr/bin/no-such-program', '/usr/bin/env'].map(isRootControlledFile);
  rmSync(folder, { recursive: true });
  expect(found).toEqual([false, false, true]);
});
