// Finds releases in the history of the checkout.
import { readLastVersion, releaseSubject } from '../../packaging/repository.ts';
import { git } from './checkout.ts';

/** `at`: the time of the commit, in ISO form. */
export type Release = Readonly<{ version: string; commit: string; at: string }>;

function listReleases(): readonly Release[] {
  const lines = git('log', `--grep=^${releaseSubject} `, '--format=%H%x09%ct%x09%s').split('\n').filter(Boolean);
  return lines.map((line) => {
    const [hash = '', seconds, subject = ''] = line.split('\t');
    const at = new Date(Number(seconds) * 1000).toISOString().replace('.000', '');
    return { version: subject.slice(releaseSubject.length + 1), commit: hash.slice(0, 8), at };
  });
}

/** Without a version, returns the release before the version of package.json. */
export function findRelease(wanted?: string): Release {
  const own = readLastVersion();
  const release = listReleases().find(({ version }) => (wanted === undefined ? version !== own : version === wanted));
  if (release === undefined)
    throw new Error('the history lacks an earlier release; in a shallow clone, run git fetch --unshallow');
  return release;
}
