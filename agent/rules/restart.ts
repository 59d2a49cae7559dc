// Restarts the server in place on request (cfha restart). The restart happens within one monitor action, so Pacemaker
// sees no change: a primary stays the primary. The attribute `restart` takes these values, one after the other: `ID`,
// `ID from PID` and `ID done`. ID is the number of the request, and PID is the postmaster to stop. Because the
// attribute records the progress, an agent that was killed after any step neither loses the request nor restarts the
// server twice.
import { lookAgainAfter, type RuleArguments, type Decision } from '../decision.ts';
import { classifyServer, hasLostIncludes } from '../snapshot.ts';
import type { Step } from '../steps.ts';
import { setOwnAttribute, readAttribute } from './attributes.ts';
import { buildStandbyRestartSteps } from './settings/standby-obstacle.ts';

/** `from`: the pid of the postmaster to stop; undefined if the pid is not recorded yet. */
type RestartRequest = { readonly id: string; readonly from: string | undefined };

function readRestartRequest({ snapshot, call }: RuleArguments): RestartRequest | undefined {
  const value = readAttribute(snapshot, call, { node: call.node, key: 'restart' });
  const [, id, from] = /^(\d{1,15})(?: from (\d{1,10}))?$/.exec(value ?? '') ?? [];
  return id === undefined ? undefined : { id, from };
}

export function isRestartUnderWay(context: RuleArguments): boolean {
  return readRestartRequest(context)?.from !== undefined;
}

export function hasRestartRequest(context: RuleArguments): boolean {
  const request = readRestartRequest(context);
  return request !== undefined && !hasServerRestarted(request, context);
}

function hasServerRestarted({ from }: RestartRequest, { snapshot }: RuleArguments): boolean {
  return from !== undefined && from !== `${snapshot.postmaster?.pid ?? stoppedServerPid}`;
}

/** The time that a restart needs. If less time remains, the agent leaves the restart to the next monitor. */
const minRestartMs = 20_000;

function canRestartNow({ snapshot, call }: RuleArguments): boolean {
  return !call.probe && snapshot.remainingMs >= minRestartMs && !hasLostIncludes(snapshot);
}

/**
 * Returns the decision that restarts the server; undefined if no request is pending, or if this monitor cannot restart
 * the server.
 */
export function restartOnRequest(context: RuleArguments, role: 'primary' | 'standby'): Decision | undefined {
  const { snapshot } = context;
  const request = readRestartRequest(context);
  if (request === undefined || hasServerRestarted(request, context)) return undefined;
  if (!canRestartNow(context)) return undefined;
  if (request.from === undefined) return lookAgainAfter(...recordServerPid(request, context, snapshot.postmaster?.pid));
  // The last step sets PID in the attribute `restart` to 0. That value prevents a second restart if the new postmaster
  // gets the same pid as the old one.
  const steps = role === 'primary' ? buildPrimaryRestartSteps(context) : buildStandbyRestartSteps(context);
  return lookAgainAfter(...restoreSocketDirectory(context), ...steps, ...recordServerPid(request, context));
}

/** Only a restart brings a removed socket back, and the server does not start without the socket's directory. */
function restoreSocketDirectory({ snapshot }: RuleArguments): readonly Step[] {
  return classifyServer(snapshot) === 'locked' ? [{ do: 'make directories' }] : [];
}

function recordServerPid(
  { id }: RestartRequest,
  { snapshot, call }: RuleArguments,
  pid = stoppedServerPid,
): readonly Step[] {
  return setOwnAttribute(snapshot, call, { key: 'restart', value: `${id} from ${pid}`, must: true });
}

/** The PID in the attribute `restart` once the old postmaster has stopped. */
const stoppedServerPid = 0;

/**
 * Returns the steps that restart a primary. A primary restarts with its configured limits, such as max_connections,
 * even if they were lowered. Only a standby is started with higher values, because it needs at least those of its
 * primary.
 */
function buildPrimaryRestartSteps({ call }: RuleArguments): readonly Step[] {
  return [
    { do: 'checkpoint' },
    { do: 'stop server', fastSeconds: Math.min(call.parameters.stop_escalate, call.timeoutMs / 2000) },
    { do: 'start server' },
  ];
}

/**
 * Returns the step that records the end of a restart. `cfha restart` waits for that value, `ID done`, and then
 * continues. So the monitor runs this step last, after it has updated each standby's `data-status`.
 */
export function recordRestartEnd(context: RuleArguments): readonly Step[] {
  const request = readRestartRequest(context);
  if (request === undefined || !hasServerRestarted(request, context)) return [];
  return setOwnAttribute(context.snapshot, context.call, { key: 'restart', value: `${request.id} done` });
}
