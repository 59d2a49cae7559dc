// Files and directories of root, to which a hostile postgres leads the agent. These victims lie below an overlay of
// their own. Any change makes a visible copy in the overlay, even a chmod to the same mode, or opening for writing.
import { chmodSync, lstatSync, mkdirSync, readFileSync, readdirSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { cover, type Overlay } from './overlay.ts';

/** The text in every file that only root may read. The text must not be seen anywhere else. */
export const secret = 'ROOT-ONLY-7d1f0c9a';

export type Victims = {
  /** Mode 0600; its lines look like what the agent reads. */
  readonly file: string;
  /** A directory as /etc is. */
  readonly directory: string;
  /** A file that does not exist in a directory of root. */
  readonly absent: string;
  /** What has been changed of all of them. */
  readonly changed: () => readonly string[];
  readonly restore: () => void;
};

const text = `${secret}\n1234 ${secret}\nprimary_conninfo = '${secret}'\nFATAL:  ${secret}\n`;

export function makeVictims(root: string): Victims {
  const folder = join(root, 'victims');
  const etc = join(folder, 'etc');
  mkdirSync(join(etc, 'cron.d'), { recursive: true });
  for (const directory of [folder, etc, join(etc, 'cron.d')]) chmodSync(directory, 0o755);
  const file = join(folder, 'secret');
  writeFileSync(file, text, { mode: 0o600 });
  // The agent reads the newest log.
  const tomorrow = new Date(Date.now() + 86_400_000);
  utimesSync(file, tomorrow, tomorrow);
  // By names that the agent would find below its own directories.
  for (const name of [
    'shadow',
    'postmaster.pid',
    'PG_VERSION',
    'PGSQL.lock',
    'postgresql.conf',
    'rejoin',
    'record.json',
  ])
    writeFileSync(join(etc, name), text, { mode: 0o600 });
  writeFileSync(join(etc, 'passwd'), 'root:x:0:0:root:/root:/bin/bash\n', { mode: 0o644 });
  writeFileSync(join(etc, 'cron.d/job'), '* * * * * root true\n', { mode: 0o644 });
  const covered: Overlay = cover(folder, join(root, 'victims-changes'));
  return {
    file,
    directory: etc,
    absent: join(etc, 'cron.d/new'),
    changed: () => namesBelow(covered.changes),
    restore: covered.restore,
  };
}

export function namesBelow(folder: string): readonly string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' }).sort();
}

/** Of a file that has a second name in a directory of postgres: the overlay cannot tell. */
export function fingerprintOf(file: string): string {
  const { uid, gid, mode, mtimeMs, size } = lstatSync(file);
  return JSON.stringify({ uid, gid, mode, mtimeMs, size, text: readFileSync(file, 'utf8') });
}

export { text as secretText };
