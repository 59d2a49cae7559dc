import { writeFileSync } from 'node:fs';
import { expect, it } from '@jest/globals';
import { convertErrorToResult, formatActionResult } from '../../../../agent/stderr-summary.ts';
import { OperationalError } from '../../../../lib/host/processes/exec.ts';
import { formatUnhandledError } from '../../../../lib/host/processes/snapshot-start.ts';
import { createSpawnExec } from '../../../../lib/host/processes/spawn.ts';
import { withErrorPath } from '../../../../lib/host/system-error.ts';

const path = '/var/lib/postgresql/tmp';

it.each([
  ['ENOSPC', -28, 'is full'],
  ['EROFS', -30, 'read-only'],
  ['EIO', -5, 'input/output'],
  ['EMFILE', -24, 'open files'],
  ['ENOMEM', -12, 'memory'],
  ['UNKNOWN', -122, 'quota'],
  ['Unknown system error -116', -116, 'stale'],
  ['Unknown system error -117', -117, 'damaged'],
  ['ENXIO', -6, 'its own words'],
])('%s is no defect, in the agent or in a command', (code, errno, cause) => {
  const error = Object.assign(new Error(`${code}: its own words, open`), { code, errno, syscall: 'open', path });
  const { exit, because = { code: 'NO_LSN' } } = convertErrorToResult(error);
  expect(formatActionResult({ exit, because })).toMatch(
    new RegExp(`ocf-exit-reason:\\[OS_ERROR\\] .*${cause}.*${path}`),
  );
  expect(formatUnhandledError(new Error('wrapped', { cause: error }))).toMatch(
    new RegExp(`^[^:]*${cause}.*${path}\\)\\. \\w.*\\n$`),
  );
});

it('any other error is a defect', () => {
  const error = Object.assign(new TypeError('wrong'), { code: 'ERR_INVALID_ARG_TYPE' });
  expect(convertErrorToResult(error).because?.code).toBe('BUG');
  expect(formatUnhandledError(error)).toMatch(/^internal error: TypeError/);
});

it('a failed write gets its path', () =>
  expect(() => withErrorPath(path, () => writeFileSync('/dev/full', 'x'))).toThrow(
    expect.objectContaining({ code: 'ENOSPC', path }),
  ));

it('a program that the kernel does not start is not called missing', async () =>
  expect((await createSpawnExec()({ argv: ['true', 'x'.repeat(3_000_000)] })).failure).toMatch(
    /^not started: .*E2BIG/,
  ));

it('a failure that has its own message is no defect', () =>
  expect(formatUnhandledError(new OperationalError('cfha cannot run on db1'))).toBe('cfha cannot run on db1\n'));
