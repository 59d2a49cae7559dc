import { describe, expect, it } from '@jest/globals';
import type { Argv } from '../../../lib/host/processes/exec.ts';
import { queryCibArgv } from '../../../lib/pacemaker/cib/state.ts';
import { createCibListener } from '../../../watcher/overheard-cib.ts';

/** Each command begins at a whole second, and takes a second. */
function listen() {
  let nowMs = 1000;
  const { overhear, readSince } = createCibListener(() => nowMs);
  const run = (argv: Argv, code: number, stdout: string) =>
    overhear(() => {
      nowMs += 1000;
      return Promise.resolve({ code, stdout, stderr: '' });
    })({ argv });
  return { run, readSince };
}

describe('the CIB that a monitor has read', () => {
  it('is as old as the start of its query', async () => {
    const { run, readSince } = listen();
    await run(queryCibArgv, 0, 'cib');
    expect(readSince(999)).toMatchObject({ atMs: 1000, result: { stdout: 'cib' } });
    expect(readSince(1000)).toBeUndefined();
  });

  it('is forgotten when a later query fails', async () => {
    const { run, readSince } = listen();
    await run(queryCibArgv, 0, 'cib');
    await run(queryCibArgv, 102, '');
    expect(readSince(0)).toBeUndefined();
  });

  it('is never the output of another program', async () => {
    const { run, readSince } = listen();
    await run(['getent', 'passwd'], 0, 'postgres');
    expect(readSince(0)).toBeUndefined();
  });
});
