// Version, git commit and time of that commit. scripts/build.ts sets these values. A program that runs from source
// reports placeholders.
declare const CFHA_VERSION: string | undefined;
declare const CFHA_COMMIT: string | undefined;
declare const CFHA_COMMITTED: string | undefined;

export const programVersion = typeof CFHA_VERSION === 'undefined' ? '0.0.0-source' : CFHA_VERSION;
export const programCommit = typeof CFHA_COMMIT === 'undefined' ? 'source' : CFHA_COMMIT;
const programCommitted = typeof CFHA_COMMITTED === 'undefined' ? '' : CFHA_COMMITTED;

/**
 * The version number of the format of the node attributes and files that cfha leaves on a node. Each release of cfha
 * reads its own format and all lower formats. Raise the number if an earlier version would misread what this version
 * writes: cfha then refuses a downgrade to such a version. The next number is `readableStateFormat` + 1.
 */
const stateFormat = 1;

/** The format of a node whose WAL archive may have compressed segments. Other nodes still allow a downgrade. */
const compressedWalFormat = 2;

export const readableStateFormat = Math.max(stateFormat, compressedWalFormat);

/** Returns the output of `cfha --version`. Earlier and later versions parse this line with `parseVersionLine`. */
export function formatVersionLine(nodeVersion: string, { hasCompressedWal = false } = {}): string {
  const format = Math.max(stateFormat, hasCompressedWal ? compressedWalFormat : 0);
  const commit = programCommitted === '' ? programCommit : `${programCommit} of ${programCommitted}`;
  return `cfha ${programVersion} (commit ${commit}, state format ${format}, Node ${nodeVersion})`;
}

export type Build = {
  /** The version and the commit, for messages. */
  readonly name: string;
  /**
   * The three numbers of the version, then the time of the commit. The first number that differs decides which build is
   * newer.
   */
  readonly rank: readonly number[];
  readonly stateFormat: number;
};

/**
 * Parses the output of `cfha --version`; returns undefined for any other text. Early builds print no commit time and no
 * state format; they count as format 1.
 */
export function parseVersionLine(line: string): Build | undefined {
  const find = (pattern: RegExp) => pattern.exec(line)?.[1] ?? '';
  const version = find(/^cfha (\d+\.\d+\.\d+[\w.+-]*) \(commit /);
  if (version === '') return undefined;
  return {
    name: `${version} (commit ${find(/\(commit ([\w+]+)/)})`,
    rank: [...version.split(/\D/, 3).map(Number), Date.parse(find(/ of ([\dT:-]+Z)/)) || 0],
    stateFormat: Number(find(/, state format (\d+)/)) || 1,
  };
}

export function isNewerBuild(build: Build, other: Build): boolean {
  const differences = build.rank.map((number, at) => number - (other.rank[at] ?? 0));
  return (differences.find((difference) => difference !== 0) ?? 0) > 0;
}
