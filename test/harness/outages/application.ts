// An application that needs an extension and a collation. The application shares no code with cfha.
import { createInterface } from 'node:readline';
import { sqlOn } from '../region/several.ts';
import type { Stage } from '../region/stage.ts';
import { killProcessGroup } from '../testbed/processes.ts';
import { expect } from '../waiting.ts';

/**
 * `beganMs` is also the key of the row. A committed attempt has an error if the extension or the collation has failed.
 */
export type Attempt = Readonly<{ beganMs: number; endedMs: number; committed: boolean; error?: string }>;

/** A commit of the writer that connects straight to the site at `address`. */
export type Commit = Readonly<{ address: string; timeline: number; atMs: number }>;

/** `addresses`: a region's virtual IP, or those of both sites. `ca`: the file of the CA, with TLS. */
export type Target = Readonly<{ addresses: readonly [string] | readonly [string, string]; ca?: string }>;

export type Application = Readonly<{
  /** Both lists grow until `stop`. */
  attempts: readonly Attempt[];
  commits: readonly Commit[];
  stop: () => Promise<void>;
}>;

export const applicationLocale = 'de_DE.utf8';

const schema = `
create extension citext;
set role cloudforms;
create collation german (locale = '${applicationLocale}');
create table orders (id bigint primary key);
create table marks ();
create table customers (name text collate german primary key, mail citext unique);
insert into customers values ('a', 'a@example.org'), ('b', 'b@example.org'), ('c', 'c@example.org');`;

export async function installApplication(stage: Stage, primary: string): Promise<void> {
  // The nodes have no sources of locales.
  for (const node of stage.nodes)
    await stage.must(node, ['cp', '-a', '/usr/lib/locale/C.utf8', `/usr/lib/locale/${applicationLocale}`]);
  await sqlOn(stage, primary, schema);
}

/** `say` gets a line whenever the result changes. */
export function startApplication(stage: Stage, target: Target): Application {
  const { testbed, region, say } = stage;
  const argv = [
    process.execPath,
    `${import.meta.dirname}/application-client.ts`,
    region.passwords.cloudforms.file,
    JSON.stringify(target),
  ];
  const child = testbed.start('admin', argv, { stdio: ['ignore', 'pipe', 'inherit'], detached: true });
  expect(child.stdout !== null, 'the application has no output');
  const attempts: Attempt[] = [];
  const commits: Commit[] = [];
  createInterface(child.stdout).on('line', (line) => {
    const record = JSON.parse(line) as Attempt | Commit;
    if ('timeline' in record) {
      if (record.timeline !== commits.at(-1)?.timeline) say(`${record.address} commits on timeline ${record.timeline}`);
      commits.push(record);
    } else {
      if (record.error !== attempts.at(-1)?.error) say(`the application: ${record.error ?? 'works'}`);
      attempts.push(record);
    }
  });
  return { attempts, commits, stop: () => killProcessGroup(child) };
}

export async function readOrders(stage: Stage, primary: string): Promise<ReadonlySet<number>> {
  return new Set((await sqlOn(stage, primary, 'select id from orders')).split('\n').map(Number));
}

/** `present`: the keys of the rows at the end. */
export function countLostRows(attempts: readonly Attempt[], present: ReadonlySet<number>): number {
  return attempts.filter(({ committed, beganMs }) => committed && !present.has(beganMs)).length;
}

/** True if the application's last attempt has started after that time, and all of it has worked. */
export function worksSince(attempts: readonly Attempt[], sinceMs: number): boolean {
  const last = attempts.at(-1);
  return last !== undefined && last.beganMs > sinceMs && last.error === undefined;
}

/** For a synchronous region. */
export function judgeRows(attempts: readonly Attempt[], present: ReadonlySet<number>): readonly string[] {
  const lost = countLostRows(attempts, present);
  return lost === 0 ? [] : [`acknowledged rows are lost: ${lost}`];
}
