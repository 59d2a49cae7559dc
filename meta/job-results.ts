// The results of the periodic jobs. Each result is a permanent node attribute, so every node can report the results of
// all nodes.

/**
 * `backup`: a base backup. `check`: the verification of the stored backups and their WAL. `proof`: a trial restore.
 * `scan`: the damage that a scan has found on a node. `scanrun`: whether the last scan of a node could read everything.
 * `scancrash`: the index whose test has crashed a server.
 */
export const jobNames = ['backup', 'check', 'proof', 'scan', 'scanrun', 'scancrash'] as const;
export type JobName = (typeof jobNames)[number];

/** All times are in seconds since 1970. */
export type JobResult = {
  readonly endedAt: number;
  /** The time of the last success on this node; 0 if there was none. */
  readonly succeededAt: number;
  /** Why the job has failed, or the damage that it has found; undefined after a success. */
  readonly problem: string | undefined;
};

const day = 86_400;

/**
 * The longest permitted time between two successes, in seconds: the interval of the job, plus a margin for one late
 * run.
 */
export const maxJobAgeSeconds = { backup: 1.5 * day, proof: 9 * day } as const;

export const buildJobAttributeName = (job: JobName): `cfha-${JobName}` => `cfha-${job}`;

/**
 * The attribute with the time when bootstrap installed the backup timer on a node. A backup or trial restore that has
 * never finished is overdue `maxJobAgeSeconds` after this time.
 */
export const backupTimerInstallAttribute = 'cfha-backup-since';

export function formatJobResult({ endedAt, succeededAt, problem }: JobResult): string {
  return `${endedAt} ${succeededAt} ${problem === undefined ? 'ok' : `failed: ${problem}`}`;
}

/** Returns the result of a job from the attributes of a node; undefined if the job has never finished on that node. */
export function readJobResult(
  attributes: Readonly<Record<string, string | undefined>>,
  job: JobName,
): JobResult | undefined {
  const found = /^(\d{1,11}) (\d{1,11}) (?:ok|failed: (.*))$/.exec(attributes[buildJobAttributeName(job)] ?? '');
  return found === null ? undefined : { endedAt: Number(found[1]), succeededAt: Number(found[2]), problem: found[3] };
}

export type NodeAttributes = { readonly name: string; readonly attributes: Parameters<typeof readJobResult>[0] };

/**
 * Returns the newest result of a job on any node, with the time of the last success on any node. A time more than a day
 * after `nowMs` comes from a wrong clock, and counts as 0. Otherwise that result would stay the newest, and the job
 * would never be due.
 */
export function findNewestJobResult(
  nodes: readonly NodeAttributes[],
  job: JobName,
  nowMs = Infinity,
): (JobResult & { readonly node: string }) | undefined {
  const doubt = (seconds: number): number => (seconds > nowMs / 1000 + day ? 0 : seconds);
  const results = nodes.flatMap(({ name: node, attributes }) => {
    const result = readJobResult(attributes, job);
    return result === undefined
      ? []
      : { ...result, node, endedAt: doubt(result.endedAt), succeededAt: doubt(result.succeededAt) };
  });
  const newest = results.toSorted((a, b) => a.endedAt - b.endedAt).at(-1);
  return newest && { ...newest, succeededAt: Math.max(...results.map(({ succeededAt }) => succeededAt)) };
}

/**
 * Returns the earliest time when bootstrap installed the backup timer on a node, in seconds since 1970; undefined in a
 * region without backups.
 */
export function findBackupTimerInstallTime(nodes: readonly NodeAttributes[]): number | undefined {
  const times = nodes.flatMap(
    ({ attributes }) => /^\d{1,11}$/.exec(attributes[backupTimerInstallAttribute] ?? '') ?? [],
  );
  return times.length === 0 ? undefined : Math.min(...times.map(Number));
}
