// The file systems that a container has mounted from loop devices. A frozen one keeps its writers alive through
// SIGKILL, and outlives the container, so a power-off has to thaw it.
import { closeSync, openSync, readFileSync } from 'node:fs';
import { run } from '../processes.ts';
import { Refusal } from '../refusal.ts';

type Mount = Readonly<{ device: string; path: string }>;

const loopMajor = 7;

function listLoopMounts(pid: number | 'self'): readonly Mount[] {
  return readFileSync(`/proc/${pid}/mountinfo`, 'utf8')
    .split('\n')
    .map((line) => line.split(' '))
    .map(([, , device = '', , path = '']) => ({ device, path }))
    .filter(({ device }) => device.startsWith(`${loopMajor}:`));
}

function unlessEnded<T>(read: () => readonly T[]): readonly T[] {
  try {
    return read();
  } catch (error) {
    if (['ENOENT', 'ESRCH', 'EINVAL', 'EIO'].includes((error as NodeJS.ErrnoException).code ?? '')) return [];
    throw error;
  }
}

/**
 * Opens the loop file systems of the container with this init, except those of the host. The descriptors outlive the
 * container.
 */
export function openLoopMounts(init: number): readonly number[] {
  const ofHost = new Set(listLoopMounts('self').map(({ device }) => device));
  return unlessEnded(() => listLoopMounts(init))
    .filter(({ device }) => !ofHost.has(device))
    .flatMap(({ path }) => unlessEnded(() => [openSync(`/proc/${init}/root${path}`, 'r')]));
}

export async function thawAndClose(descriptors: readonly number[]): Promise<void> {
  for (const descriptor of descriptors) {
    const args = ['--unfreeze', `/proc/${process.pid}/fd/${descriptor}`];
    const { code, stderr } = await run({ file: 'fsfreeze', args }, { env: { ...process.env, LC_ALL: 'C' } });
    closeSync(descriptor);
    const wasNotFrozen = /Invalid argument|not a directory/.test(stderr);
    if (code !== 0 && !wasNotFrozen) throw new Refusal(`a disk stays frozen: ${stderr}`);
  }
}
