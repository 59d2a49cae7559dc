import { spawn, spawnSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  existsSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
} from 'node:fs';
import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { holderScript } from '../../../../../lib/changes/holder.ts';
import { runLockedScript } from '../../../../../lib/host/connections.ts';
import { takeFileLock } from '../../../../../lib/host/files/file-lock.ts';
import { isRoot } from '../../../service-user.ts';
import { asRoot } from '../../../skipping.ts';

const otherUser = { uid: 65534, gid: 65534 };
let folder = '';
let file = '';

beforeEach(() => {
  folder = mkdtempSync(isRoot ? '/run/file-lock-' : '/tmp/file-lock-');
  chmodSync(folder, 0o755);
  file = join(folder, 'cfha', 'lock');
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

async function taken(command: string) {
  const lock = await takeFileLock(file, command);
  if ('holder' in lock) throw new Error(lock.holder);
  return lock;
}

/** Tries to take the lock as another user; returns the exit code of flock. */
function tries(path: string): number | null {
  return spawnSync('flock', ['--nonblock', '--conflict-exit-code', '75', path, 'true'], { ...otherUser, cwd: '/' })
    .status;
}

describe('the lock', () => {
  it('belongs to one command at a time; the second gets the holder and its start', async () => {
    const lock = await taken('cfha global rejoin');
    expect(await takeFileLock(file, 'another')).toEqual({
      holder: expect.stringMatching(new RegExp(`^cfha global rejoin \\(pid ${process.pid}, since 20\\S+Z\\)$`)),
    });
    lock.release();
    (await taken('another')).release();
  });

  it('goes with the process that has it', async () => {
    mkdirSync(join(folder, 'cfha'));
    const other = spawn('flock', [file, 'sh', '-c', `echo has; cat`], { stdio: ['pipe', 'pipe', 'ignore'] });
    await new Promise((resolve) => other.stdout.once('data', resolve));
    // The holder has written nothing about itself.
    expect(await takeFileLock(file, 'a command')).toEqual({ holder: 'another process' });
    const ended = new Promise((resolve) => other.once('exit', resolve));
    other.stdin.end();
    await ended;
    (await taken('a command')).release();
  });

  it('is not kept by a program that is started meanwhile', async () => {
    const lock = await taken('starts a server');
    const server = spawn('sleep', ['60'], { stdio: 'ignore' });
    lock.release();
    (await taken('the next')).release();
    server.kill();
  });

  it('of a file that was removed is none: the next one has the new file', async () => {
    const lock = await taken('the first');
    rmSync(file);
    const next = await taken('the second');
    expect(existsSync(file)).toBe(true);
    for (const one of [lock, next]) one.release();
  });

  it('says nothing of a holder’s terminal', async () => {
    const lock = await taken('x\u001b[2J\ny');
    const other = await takeFileLock(file, 'another');
    expect('holder' in other && other.holder).not.toMatch(/\p{Cc}/u);
    lock.release();
  });
});

asRoot.describe('another user', () => {
  it('cannot have the lock, and so silence nothing', async () => {
    const lock = await taken('a job');
    lock.release();
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(tries(file)).not.toBe(0);
    (await taken('the next')).release();
  });

  it.each([
    ['whose file it is', () => chownSync(file, otherUser.uid, otherUser.gid)],
    ['who may write in its folder', () => chmodSync(join(folder, 'cfha'), 0o777)],
    ['who has made a link of it', () => (rmSync(file), symlinkSync(victim(), file))],
    ['who has made a second name of another file', () => (rmSync(file), linkSync(victim(), file))],
    ['who has made a pipe of it', () => (rmSync(file), spawnSync('mkfifo', [file]))],
  ])('%s keeps it from being a lock, and nothing else is touched', async (_, prepare) => {
    (await taken('a job')).release();
    prepare();
    await expect(takeFileLock(file, 'a job')).rejects.toThrow(/^the lock .* cannot be opened: /);
    if (existsSync(join(folder, 'victim'))) expect(readFileSync(victim(), 'utf8')).toBe('untouched');
  });

  function victim(): string {
    const path = join(folder, 'victim');
    if (!existsSync(path)) writeFileSync(path, 'untouched');
    return path;
  }

  it.each([
    ['of a region', holderScript, 'cfha-region.lock'],
    ['of a command on a node', runLockedScript, 'cfha.lock'],
  ])('cannot have the lock %s, which an earlier version made readable', (_, script, name) => {
    writeFileSync(join(folder, name), '', { mode: 0o644 });
    expect(tries(join(folder, name))).toBe(0);
    const here = script.replaceAll('/run/', `${folder}/`);
    expect(spawnSync('sh', ['-c', here, 'lock', 'true', 'anna'], { input: '' }).status).toBe(0);
    expect(tries(join(folder, name))).not.toBe(0);
  });

  it('keeps the umask of a command on a node as it is', () => {
    const here = runLockedScript.replaceAll('/run/', `${folder}/`);
    const { stdout } = spawnSync('sh', ['-euc', `umask 022\n${here}`, 'locked', 'sh', '-c', 'umask'], {
      encoding: 'utf8',
    });
    expect(stdout.trim()).toBe('0022');
  });
});
