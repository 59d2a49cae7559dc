// On a busy node, `cfha status` may spend a short time limit on its own work. Such a timeout proves nothing about the
// server.

/** Makes a second attempt if the first has timed out while this process worked more than it waited. */
export async function repeatIfBusy<T>(attempt: () => Promise<T>, hasTimedOut: (result: T) => boolean): Promise<T> {
  const before = performance.eventLoopUtilization();
  const result = await attempt();
  const { active, idle } = performance.eventLoopUtilization(before);
  return hasTimedOut(result) && active >= idle ? attempt() : result;
}
