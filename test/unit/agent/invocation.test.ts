import { expect, it } from '@jest/globals';
import { deductStartup } from '../../../agent/invocation.ts';

it.each([
  [0, 60_000],
  [999, 60_000],
  [4500, 56_000],
  [3_600_000, 30_000],
])('a startup of %i ms leaves %i ms of a minute', (startupMs, timeoutMs) =>
  expect(deductStartup({ timeoutMs: 60_000 }, startupMs)).toEqual({ timeoutMs }),
);
