// Measures how far the clock of a host is from this machine's.
import { clockArgv, timeOfDayMs } from '../../lib/host/clock.ts';
import { findLastLine, type Hosts } from '../../lib/host/hosts.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { InspectedHost } from '../../status/facts/inspection.ts';

type ClockReading = Pick<InspectedHost, 'clockMs' | 'clockErrorMs'>;

/** Throws `OperationalError` if the host does not answer. */
export async function queryClock({ run }: Pick<Hosts, 'run'>, node: string): Promise<ClockReading> {
  const read = async (): Promise<ClockReading> => {
    const sentMs = timeOfDayMs();
    const { code, stdout, stderr, failure } = await run(node, { argv: clockArgv, timeoutMs: 20_000 });
    const clockErrorMs = (timeOfDayMs() - sentMs) / 2;
    if (code !== 0) throw new OperationalError(failure ?? findLastLine(stderr) ?? `exit code ${String(code)}`);
    const saysMs = Number(findLastLine(stdout)) / 1e6;
    if (Number.isNaN(saysMs)) throw new OperationalError('the node did not print its time');
    return { clockMs: saysMs - sentMs - clockErrorMs, clockErrorMs };
  };
  // Opening the ssh connection delays the first reading, and a busy host may delay either.
  const first = await read();
  const second = await read();
  return first.clockErrorMs < second.clockErrorMs ? first : second;
}
