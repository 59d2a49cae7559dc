// Real processes: a shell that bears the server's name, in a directory that stands for the data directory.
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, copyFileSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isServerProcess, type ServerIdentity } from '../../../../../lib/host/processes/processes.ts';
import { findPostmaster } from '../../../../../lib/postgres/server/shutdown.ts';
import { serviceUser } from '../../../service-user.ts';
import { asRoot } from '../../../skipping.ts';

let programs = '';
let data = '';

beforeEach(() => {
  programs = mkdtempSync(join(tmpdir(), 'cfha-programs-'));
  data = mkdtempSync(join(tmpdir(), 'cfha-data-'));
  for (const place of [programs, data]) chmodSync(place, 0o755);
  copyFileSync('/bin/bash', join(programs, 'postgres'));
});
afterEach(() => {
  for (const place of [programs, data, `${data}-moved`]) rmSync(place, { recursive: true, force: true });
});

const server = (changes: Partial<ServerIdentity> = {}): ServerIdentity => ({
  data,
  programs,
  uid: process.geteuid?.(),
  ...changes,
});

type ProcessOptions = {
  readonly words?: readonly string[];
  readonly program?: string;
  readonly cwd?: string;
  readonly uid?: number;
};

/** Calls with the number of a process that lives meanwhile. */
async function running(options: ProcessOptions, look: (pid: number) => void): Promise<void> {
  const { words = [], program = join(programs, 'postgres'), cwd = data, uid } = options;
  const child = spawn(program, ['-c', 'echo ready; read -r wait; exit', ...words], {
    cwd,
    stdio: ['pipe', 'pipe', 'ignore'],
    ...(uid === undefined ? {} : { uid, gid: uid }),
  });
  await once(child.stdout, 'data');
  try {
    look(child.pid ?? 0);
  } finally {
    child.kill('SIGKILL');
    await once(child, 'exit');
  }
}

describe('a process is a server’s', () => {
  it('that works in the data directory', () =>
    running({}, (pid) => {
      expect([isServerProcess(pid, server()), isServerProcess(pid, server({ data: programs }))]).toEqual([true, false]);
      expect(findPostmaster(server(), undefined)?.pid).toBe(pid);
      expect(findPostmaster(server(), process.pid)?.pid).toBe(pid);
    }));
  it('that works there, and runs other programs than those of now', () =>
    running({}, (pid) => expect(isServerProcess(pid, server({ programs: '/nowhere' }))).toBe(true)));
  it('that worked there before it was removed', () =>
    running({}, (pid) => {
      rmSync(data, { recursive: true });
      expect([isServerProcess(pid, server()), isServerProcess(pid, server({ data: `${data}-other` }))]).toEqual([
        true,
        false,
      ]);
    }));
  it('that was started with the name of one that does not exist any more', () =>
    running({ words: ['-D', data] }, (pid) => {
      renameSync(data, `${data}-moved`);
      const all = [data, `${data}/`, `${data}-other`].map((one) => isServerProcess(pid, server({ data: one })));
      expect(all).toEqual([true, true, false]);
      // Another one in its place, as below a volume that is unmounted.
      mkdirSync(data);
      expect(isServerProcess(pid, server())).toBe(true);
      expect(isServerProcess(pid, server({ programs: '/nowhere' }))).toBe(false);
    }));
  it('not by another name of the program', () => {
    copyFileSync('/bin/bash', join(programs, 'bash'));
    return running({ program: join(programs, 'bash'), words: ['-D', data] }, (pid) =>
      expect(isServerProcess(pid, server())).toBe(false),
    );
  });
  it('not where there is none', () => expect(isServerProcess(2 ** 22 + 1, server())).toBe(false));
});

describe('a process of another user', () => {
  const words = () => ['-D', data];
  asRoot.it('is no server, whatever its name, working directory and arguments', () =>
    running({ words: words(), uid: serviceUser.uid }, (pid) => {
      expect(isServerProcess(pid, server())).toBe(false);
      expect(findPostmaster(server(), pid)).toBeUndefined();
      expect(findPostmaster(server(), undefined)).toBeUndefined();
    }),
  );
  asRoot.it('is one if it is that server’s user', () =>
    running({ words: words(), uid: serviceUser.uid }, (pid) => {
      expect(findPostmaster(server({ uid: serviceUser.uid }), undefined)?.pid).toBe(pid);
    }),
  );
  asRoot.it('is not looked for where the user is not known', () =>
    running({ uid: serviceUser.uid }, (pid) => {
      expect(findPostmaster(server({ uid: undefined }), undefined)?.pid).toBe(pid);
    }),
  );
});
