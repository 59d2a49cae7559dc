// A backlog of segments, with the archiver of a real server.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { readValue, setArchiveCommand, start, untilTrue, type Instance } from '../../harness/postgres/instance.ts';
import { crash } from '../../harness/postgres/random-history.ts';
import type { Case } from '../../harness/suite/case.ts';
import { installPackages } from '../../harness/suite/debian-packages.ts';
import { waitUntil } from '../../harness/waiting.ts';
import { cfha, fill, primary, segmentsIn, untilArchived, type Site } from './site.ts';

const listWaiting = ({ data }: Instance): string[] =>
  readdirSync(join(data, 'pg_wal/archive_status'))
    .flatMap((mark) => /^(\w+)\.ready$/.exec(mark)?.[1] ?? [])
    .sort();

type Backlog = { readonly one: Instance; readonly segments: ReadonlyMap<string, Buffer> };

async function pileUp(site: Site, count: number): Promise<Backlog> {
  const one = await primary(site);
  await untilArchived(one);
  await setArchiveCommand(one, '');
  await fill(one, count);
  const read = (name: string) => [name, readFileSync(join(one.data, 'pg_wal', name))] as const;
  return { one, segments: new Map(listWaiting(one).map(read)) };
}

/** Also completes a segment, because a reload does not wake the archiver of PostgreSQL 14 and earlier. */
async function release({ one }: Backlog, command: string): Promise<void> {
  await setArchiveCommand(one, command);
  await fill(one, 1);
}

/** Reads the archive with the standard tool, which copies a plain file as it is. */
function expectStored({ archive }: Site, { segments }: Backlog): void {
  installPackages({ zstd: '/usr/bin/zstd' });
  for (const [name, bytes] of segments)
    assert(
      execFileSync('zstd', ['-dcf', join(archive, name)], { maxBuffer: 1 << 21 }).equals(bytes),
      `${name} differs`,
    );
}

const formatCommand = ({ archive }: Site, options = ''): string =>
  `${cfha()} wal archive %p %f --directory ${archive} ${options}`.trim();

const countCalls = async (one: Instance): Promise<number> =>
  Number(await readValue(one, 'select archived_count from pg_stat_archiver'));

async function drain(site: Site): Promise<void> {
  const backlog = await pileUp(site, 30);
  const { one } = backlog;
  const before = await countCalls(one);
  await release(backlog, `CFHA_WAL_AHEAD=on ${formatCommand(site, '--compression zstd')}`);
  await untilArchived(one);
  await untilTrue(one, `select last_archived_wal = '${segmentsIn(site.archive).at(-1) ?? ''}' from pg_stat_archiver`);
  assert(
    (await countCalls(one)) - before < backlog.segments.size,
    'PostgreSQL has called the command for each segment',
  );
  expectStored(site, backlog);
}

async function leaveToOthers(site: Site): Promise<void> {
  const backlog = await pileUp(site, 5);
  const [name = '', ...later] = backlog.segments.keys();
  execFileSync(cfha(), ['wal', 'archive', `pg_wal/${name}`, name, '--directory', site.archive], {
    ...site.rig.owner,
    cwd: backlog.one.data,
    env: { CFHA_WAL_AHEAD: 'on' },
  });
  assert.deepEqual(listWaiting(backlog.one), [name, ...later]);
  await release(backlog, `${formatCommand(site)} && cp %p ../%f`);
  await untilArchived(backlog.one);
  assert.deepEqual(segmentsIn(backlog.one.folder).slice(0, -1), [name, ...later]);
}

async function crashWhileDraining(site: Site): Promise<void> {
  const backlog = await pileUp(site, 120);
  const { one } = backlog;
  await release(backlog, `CFHA_WAL_AHEAD=on ${formatCommand(site, '--compression zstd')}`);
  for (let round = 0; round < 4; round++) {
    const waiting = listWaiting(one).length;
    await waitUntil('a segment is archived', () => listWaiting(one).length < Math.max(waiting, 1), 20);
    await crash(one);
    await start(one);
  }
  await untilArchived(one);
  expectStored(site, backlog);
}

export const backlogCases: readonly Case<Site>[] = [
  {
    level: 'release',
    name: 'a backlog takes fewer calls than segments, and zstd reads each compressed one',
    play: drain,
  },
  {
    level: 'release',
    name: 'no work ahead for a caller that is not the archiver, or for a command without the variable',
    play: leaveToOthers,
  },
  {
    level: 'full',
    name: 'a server that crashes again and again in a backlog loses no segment',
    play: crashWhileDraining,
  },
];
