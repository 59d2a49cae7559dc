import { describe, expect, it } from '@jest/globals';
import {
  hasProcessTitle,
  isSessionTitle,
  measureRestoreCommandMs,
} from '../../../../../lib/postgres/server/children.ts';

const wal = '000000010000000000000003';

describe('the title of a process of the server', () => {
  it.each([
    ['postgres: startup', true],
    ['postgres: startup ', true],
    [`postgres: startup recovering ${wal}`, true],
    [`postgres: startup waiting for ${wal}`, true],
    [`postgres: main: startup recovering ${wal} waiting`, true],
    ['postgres: 15: main: startup', true],
    ['postgres: startup shop [local] idle', false],
    ['postgres: startup shop 10.0.0.1(5000) COPY', false],
    ['postgres: checkpointer', false],
    ['startup', false],
    ['sh -c postgres: startup', false],
  ])('%j: startup %s', (title, is) => expect(hasProcessTitle('startup', title)).toBe(is));

  it.each([
    ['postgres: archiver', true],
    [`postgres: archiver archiving ${wal}`, true],
    [`postgres: main: archiver last was ${wal}`, true],
    ['postgres: archiver failed on 00000002.history', true],
    ['postgres: archiver shop [local] idle', false],
  ])('%j: archiver %s', (title, is) => expect(hasProcessTitle('archiver', title)).toBe(is));

  it('a process that is no postmaster has no restore_command', () => {
    expect(measureRestoreCommandMs({ pid: process.pid })).toBeUndefined();
  });
});

it.each([
  ['postgres: postgres postgres [local] idle', true],
  ['postgres: 15/main: app shop ::1(40112) idle in transaction', true],
  ['postgres: app shop 10.0.0.7(40112)', true],
  ['postgres: 15/main: walsender replicator 10.0.0.2(40112) streaming 0/3000000', false],
  ['postgres: shop(2) east: startup recovering 000000010000000000000003', false],
  ['postgres: walreceiver streaming 0/3000000', false],
])('%j: session %s', (title, is) => expect(isSessionTitle(title)).toBe(is));
