// A session whose long statements are reported, and which gives way to Ctrl-C and SIGTERM.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../../lib/host/clock.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import type { Terminal } from '../../../lib/host/terminal.ts';
import type { Session } from '../../../lib/postgres/client/session.ts';
import { withSession, type Login } from '../../look/connections.ts';

export type WaitIo = Pick<Terminal, 'err' | 'stopping'>;

const checkIntervalMs = 2000;
const checksPerNotice = 5;

export const createStopError = (): OperationalError =>
  new OperationalError('stopped; run the same command again to continue');

/**
 * Like `withSession`. After a request to stop, `work` has two seconds to end, and then loses its connection as if cfha
 * were killed. A running statement is not cancelled, because a cancelled CREATE SUBSCRIPTION can leave its slot behind.
 */
export function withAttendedSession<T>(login: Login, io: WaitIo, work: (session: Session) => Promise<T>): Promise<T> {
  return withSession(login, async (session) => {
    const query: Session['query'] = (sql, values) => {
      const startMs = monotonicMs();
      const notify = () =>
        io.err(`${login.label}: a statement has been running for ${Math.round((monotonicMs() - startMs) / 1000)} s\n`);
      const notices = setInterval(notify, checkIntervalMs * checksPerNotice);
      return session.query(sql, values).finally(() => clearInterval(notices));
    };
    let ignoredChecks = 0;
    const checks = setInterval(() => {
      if (io.stopping() && ++ignoredChecks > 1) session.destroy();
    }, checkIntervalMs);
    try {
      return await work({ ...session, query });
    } catch (error) {
      throw ignoredChecks > 1 ? createStopError() : error;
    } finally {
      clearInterval(checks);
    }
  });
}

/** Pauses, but not beyond a request to stop. */
export async function pauseUnlessStopped(ms: number, { stopping }: WaitIo): Promise<void> {
  const endMs = monotonicMs() + ms;
  while (!stopping() && monotonicMs() < endMs)
    await sleep(Math.min(checkIntervalMs, Math.max(0, endMs - monotonicMs())));
}
