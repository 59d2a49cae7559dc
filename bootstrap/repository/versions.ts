// Which release of pgBackRest a major version of PostgreSQL needs. Source: https://pgbackrest.org/release.html
const oldestRelease = '2.33';
const firstReleases: ReadonlyMap<number, string> = new Map([
  [14, '2.34'],
  [15, '2.39'],
  [16, '2.46'],
  [17, '2.53.1'],
  [18, '2.55'],
]);

/** Returns the release that is needed; undefined if the installed one suffices. `printed`: the output of `pgbackrest version`. */
export function findNeededRelease(printed: string, major: number): string | undefined {
  const needed = firstReleases.get(major) ?? oldestRelease;
  const toNumber = (text: string): number => {
    const [, first = 0, second = 0, third = 0] = /(\d+)\.(\d+)(?:\.(\d+))?/.exec(text) ?? [];
    return Number(first) * 1e6 + Number(second) * 1e3 + Number(third);
  };
  return toNumber(printed) < toNumber(needed) ? needed : undefined;
}
