import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from '@jest/globals';
import { findDataDiskProblem } from '../../../../../lib/postgres/recovery/stall-cause.ts';

const data = mkdtempSync(join(tmpdir(), 'stall-'));
afterAll(() => rmSync(data, { recursive: true }));

it('names the WAL’s directory first if its disk is not mounted', () => {
  symlinkSync(join(data, 'unmounted/pg_wal'), join(data, 'pg_wal'));
  expect(findDataDiskProblem(data)).toBe(`${data}/pg_wal is missing, or its disk is not mounted`);
});
