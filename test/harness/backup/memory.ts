// Measures the memory of a suite's or a bench's programs. These have a process namespace of their own.
import { readdirSync, readFileSync } from 'node:fs';

function readPrivateKilobytes(pid: string): number {
  try {
    return Number(/^RssAnon:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0);
  } catch (error) {
    if (['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code ?? '')) return 0; // the process has ended
    throw error;
  }
}

function sumMegabytes(): number {
  const others = readdirSync('/proc').filter((name) => /^\d+$/.test(name) && Number(name) !== process.pid);
  return others.reduce((sum, pid) => sum + readPrivateKilobytes(pid), 0) / 1024;
}

/**
 * Returns how far the private memory of all other processes together has risen during `work`. A very short peak can be
 * missed.
 */
export async function measurePeakMegabytes(work: () => Promise<unknown>): Promise<number> {
  const before = sumMegabytes();
  let peak = before;
  const timer = setInterval(() => (peak = Math.max(peak, sumMegabytes())), 20);
  await work().finally(() => clearInterval(timer));
  return peak - before;
}
