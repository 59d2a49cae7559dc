// Ends the code under test like a killed process, before any change of a file. Import that code dynamically afterwards.
import { jest } from '@jest/globals';
import fs from 'node:fs';

const killed = new Error('killed');
let changesLeft = Infinity;

const changes = ['renameSync', 'symlinkSync', 'unlinkSync', 'rmdirSync', 'mkdirSync', 'copyFileSync'] as const;
const counted = changes.map((name) => [
  name,
  (...args: unknown[]) => {
    if (changesLeft-- <= 0) throw killed;
    return Reflect.apply(fs[name], fs, args) as unknown;
  },
]);
const mocked = { ...fs, ...(Object.fromEntries(counted) as object), fsyncSync: () => undefined };
jest.unstable_mockModule('node:fs', () => mocked);

/** Lets `work` make at most `most` changes. Returns false if it was ended so. */
export async function runInterrupted(most: number, work: () => unknown): Promise<boolean> {
  changesLeft = most;
  try {
    await work();
    return true;
  } catch (error) {
    if (error !== killed && (error as Error).cause !== killed) throw error;
    return false;
  } finally {
    changesLeft = Infinity;
  }
}
