// The only source of the advice to wait. Waiting is advised while a named step is within its time, or measurably advances. Pure.

/**
 * `step`: a noun, such as "the fencing of db1". `seconds`: the time since the step began. `idleSeconds`: the time since it last advanced.
 * A step whose time is unknown is not waited for.
 */
export type AwaitedStep = { readonly step: string; readonly limitSeconds: number } & (
  { readonly seconds: number | undefined } | { readonly idleSeconds: number | undefined }
);

const prefix = 'wait: ';

/** Returns the advice to wait for a step, or `otherwise` once the step is overdue. */
export function adviseWait(awaited: AwaitedStep, otherwise: string): string {
  const { step, limitSeconds } = awaited;
  const seconds = 'seconds' in awaited ? awaited.seconds : awaited.idleSeconds;
  // A start far in the future comes from another node's clock, and must not prolong the wait.
  if (seconds === undefined || !(Math.abs(seconds) <= limitSeconds)) return otherwise;
  return 'seconds' in awaited
    ? `${prefix}${step} has taken ${Math.max(0, Math.round(seconds))} s of at most ${Math.round(limitSeconds)} s`
    : `${prefix}${step} advances`;
}

export function isWaitAdvice(todo: string): boolean {
  return todo.startsWith(prefix);
}
