// Reads pg_control of a server that does not run.
import type { Exec } from '../../lib/host/processes/exec.ts';
import type { User } from '../../lib/host/identity.ts';
import { runControlData, type ControlData } from '../../lib/postgres/data/controldata.ts';
import { timeLeftMs } from '../context.ts';
import type { AgentCall } from '../invocation.ts';

type ControlDataContext = {
  readonly call: AgentCall;
  readonly user: User;
  readonly exec: Exec;
  readonly deadline: number;
};

/** Returns the content of pg_control. Throws `OperationalError` if pg_controldata fails. */
export function readControlData({ call, user, exec, deadline }: ControlDataContext): Promise<ControlData> {
  const { pgctl, pgdata } = call.parameters;
  return runControlData({ pgctl, user, exec }, pgdata, calculateControlDataTimeoutMs({ deadline }));
}

const maxControlDataMs = 5000;

/**
 * Returns the time limit of pg_controldata in ms. A read may block forever if the disk has failed, or if a named pipe
 * has replaced pg_control. An action reads pg_control several times, so each read gets at most a third of the remaining
 * time.
 */
export function calculateControlDataTimeoutMs(access: Pick<ControlDataContext, 'deadline'>): number {
  return Math.min(maxControlDataMs, timeLeftMs(access) / 3);
}
