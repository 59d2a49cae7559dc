import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect } from '@jest/globals';
import { pairSchema } from '../../../../sites/config/schema.ts';
import type { Site } from '../../../../sites/config/site.ts';
import type { LogLine } from '../../../../sites/rules/facts.ts';
import { watchSite } from '../../../../sites/site/watch.ts';
import { takeFileLock } from '../../../../lib/host/files/file-lock.ts';
import { isRoot } from '../../service-user.ts';
import { asRoot } from '../../skipping.ts';
import { aGlobalFile } from '../pretend-sites.ts';

/** A place of root's alone, and a lock of the test's own: another job of this machine may hold the machine's. */
const place = isRoot ? mkdtempSync('/run/cfha-watch-test-') : '/nowhere';
const lockFile = join(place, 'lock');
afterAll(() => rmSync(place, { recursive: true, force: true }));

/** A site of which nothing is there. */
const aSite = (more: object, said: LogLine[]): Site => ({
  spec: pairSchema.parse({ ...aGlobalFile, ...more, postgres: { ...aGlobalFile.postgres, data: '/nowhere' } }),
  secret: undefined,
  site: 'first',
  user: { name: 'postgres', uid: 0, gid: 0, home: '/nowhere' },
  exec: () => Promise.resolve({ code: 1, stdout: '', stderr: 'Operation not permitted' }),
  log: (line) => void said.push(line),
  lock: lockFile,
});

describe('the watch, while another job is at work for longer than its interval', () => {
  asRoot.it.each([
    ['with witnesses', {}],
    ['without', { witnesses: undefined }],
  ])('%s, has time to be stopped', async (_, more) => {
    const lock = await takeFileLock(lockFile, 'a job');
    if ('holder' in lock) throw new Error(lock.holder);
    const said: LogLine[] = [];
    let stopping = false;
    let turns = 0;
    const turning = setInterval(() => (turns += 1), 10);
    // Longer than two looks: a line that stays the same is logged once.
    setTimeout(() => (stopping = true), 1300);
    expect(
      await watchSite(
        aSite({ ...more, failover: { interval: 1, failures: 1 } }, said),
        () => stopping,
        (line) => void said.push(line),
      ),
    ).toBe(0);
    clearInterval(turning);
    expect(turns).toBeGreaterThan(5);
    lock.release();
    expect(said).toEqual([
      ['INFO', expect.stringMatching(/^Skipping this check: a job \(pid \d+, since \S+\) is running on this site$/)],
    ]);
  });
});
