import { type PathLike, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals';
import { buildSegmentName } from '../../../../lib/postgres/wal/timeline-history.ts';
import { archiveFile, type ArchiveCommandArguments } from '../../../../backup/wal/archive.ts';
import { nodeFileSystem } from '../../../../backup/wal/disk.ts';
import type { WalOutcome } from '../../../../backup/wal/outcome.ts';
import { failing, fault, first, place, remove, seen, segment, segmentBytes, type Place } from './archive-of.ts';

// A cleanup that fails is printed.
jest.spyOn(console, 'error').mockImplementation(() => undefined);

let at: Place;
beforeEach(() => void (at = place()));
afterEach(() => remove(at));

const request = (name = first): ArchiveCommandArguments => ({
  path: join(at.data, name),
  name,
  directory: at.directory,
  writer: 'db1.1',
});
const put = (folder: string, name: string, content: Buffer | string) => writeFileSync(join(folder, name), content);
const archived = (name = first): WalOutcome => archiveFile(request(name), nodeFileSystem);

describe('a file that is archived', () => {
  it('is there whole, and nothing beside it', () => {
    expect(archived()).toEqual({ code: 0 });
    expect(seen(at.directory)).toEqual(seen(at.data));
    expect(readdirSync(at.directory).sort()).toEqual([first, 'cfha-archive.json']);
  });

  it.each([
    ['a timeline’s history', '00000002.history', '1\t0/3000000\tno recovery target specified\n'],
    ['a base backup', `${first}.00000028.backup`, 'START WAL LOCATION: 0/1000028\n'],
    ['the last segment of a timeline', `${first}.partial`, segment('p')],
  ])('may be %s', (_, name, content) => {
    put(at.data, name, content);
    expect(archived(name)).toEqual({ code: 0 });
    expect(readFileSync(join(at.directory, name)).equals(Buffer.from(content))).toBe(true);
  });

  it('is on disk before it has its name, and its name is on disk at the end', () => {
    const { disk, names } = failing(Infinity, 'killed');
    archiveFile(request(), disk);
    const synced = names.flatMap((name, n) => (name === 'fsyncSync' ? [n] : []));
    expect(synced).toHaveLength(3); // the copy, the file and the directory
    expect(synced[0]).toBeLessThan(names.indexOf('linkSync'));
    expect(synced[1]).toBeGreaterThan(names.indexOf('linkSync'));
  });

  it('may be a partial segment of which an abandoned promotion has archived another version, which stays', () => {
    put(at.directory, `${first}.partial`, segment('a'));
    put(at.data, `${first}.partial`, segment('b'));
    expect(archived(`${first}.partial`)).toEqual({ code: 0 });
    expect(readFileSync(join(at.directory, `${first}.partial`)).equals(segment('a'))).toBe(true);
  });

  it('may be there already, if it is the same', () => {
    archived();
    expect(archived()).toEqual({ code: 0 });
  });
});

describe('what is refused, with one line', () => {
  const says = (outcome: WalOutcome, words: RegExp) => {
    expect(outcome.code).toBe(1);
    expect(outcome.says).toMatch(words);
    expect(outcome.says).not.toContain('\n');
  };

  it('another content under the name: it says from where on, and overwrites nothing', () => {
    const theirs = segment('a');
    theirs[5000] = 1;
    put(at.directory, first, theirs);
    says(archived(), /exists and differs from 0\/101388 on: two servers/);
    expect(readFileSync(join(at.directory, first)).equals(theirs)).toBe(true);
  });

  it('a half copy of another program', () => {
    put(at.directory, first, segment('a').subarray(0, 4096));
    says(archived(), /has only the first 4096 of its 1048576 bytes: an interrupted copy/);
  });

  it('the history of another promotion to the same timeline', () => {
    put(at.data, '00000002.history', '1\t0/3000000\there\n');
    put(at.directory, '00000002.history', '1\t0/4000000\tthere\n');
    says(archived('00000002.history'), /differs from byte 4 on \(18 bytes there, 17 here\)/);
  });

  it.each([
    ['another cluster’s WAL', segment('a', { system: '42' }), /is the archive of system 73.*WAL of system 42/],
    ['half a segment', segment('a').subarray(0, 8192), /has 8192 bytes instead of the 1048576/],
    ['garbage', Buffer.alloc(1 << 20, 'garbage'), /has no header of a WAL segment/],
    ['nothing', Buffer.alloc(0), /has no header of a WAL segment/],
  ])('%s', (_, content, words) => {
    put(at.data, first, content);
    says(archived(), words);
    expect(seen(at.directory)).toEqual({});
  });

  it.each(['passwd', '../../etc/passwd', '00000000.history', '00000001000000000000000a', `${first}.ready`, ''])(
    'the name "%s"',
    (name) => says(archiveFile({ ...request(), name }, nodeFileSystem), /is not the name of a WAL file/),
  );

  it('a directory without its mark, as a mount point without its file system', () => {
    rmSync(join(at.directory, 'cfha-archive.json'));
    says(archived(), /is no archive.*is it mounted\?/);
    rmSync(at.directory, { recursive: true });
    says(archived(), /does not exist \(is it mounted\?\)/);
  });

  it('a damaged mark', () => {
    put(at.directory, 'cfha-archive.json', '{"systemId": 7}');
    says(archived(), /is damaged/);
  });

  it('a file that is not there', () => says(archived('000000010000000000000009'), /ENOENT.*000000010000000000000009/));

  it('a directory under the name', () => {
    mkdirSync(join(at.directory, first));
    says(archived(), /EISDIR/);
  });
});

const callsOfAll = (() => {
  const here = (at = place());
  const { disk, calls } = failing(Infinity, 'killed');
  archiveFile(request(), disk);
  remove(here);
  return Array.from({ length: calls() }, (_, n) => n);
})();

describe.each(callsOfAll)('with the file system’s call %i', (n) => {
  it('never made, since the process was killed: nothing half, and the next call ends it', () => {
    const whole = seen(at.data);
    archiveFile(request(), failing(n, 'killed').disk);
    for (const [name, hash] of Object.entries(seen(at.directory))) expect([name, hash]).toEqual([first, whole[first]]);
    expect(archiveFile({ ...request(), writer: 'db1.2' }, nodeFileSystem)).toEqual({ code: 0 });
    expect(seen(at.directory)).toEqual(whole);
  });

  it.each(['ENOSPC', 'ESTALE', 'EIO'])('failing with %s: a line, and the next call ends it', (code) => {
    const outcome = archiveFile(request(), failing(n, fault(code)).disk);
    // The cleanup may fail if the file is in the archive.
    if (outcome.code === 0) expect(seen(at.directory)).toEqual(seen(at.data));
    else expect(outcome.says).toContain(code);
    for (const [name, hash] of Object.entries(seen(at.directory))) expect(hash).toBe(seen(at.data)[name]);
    expect(archiveFile({ ...request(), writer: 'db1.2' }, nodeFileSystem)).toEqual({ code: 0 });
  });
});

it('a full file system is reported with the archive directory, although a failed write has no path', () => {
  const disk = {
    ...nodeFileSystem,
    writeSync: () => {
      throw Object.assign(fault('ENOSPC'), { syscall: 'write' });
    },
  };
  expect(archiveFile(request(), disk).says).toBe(
    `${first}: the copy to ${at.directory} failed: the file system is full (ENOSPC, write). Free space or inodes: df -h, df -i`,
  );
});

it.each(['EPERM', 'ENOSYS', 'EOPNOTSUPP', 'ENOTSUP', 'EMLINK'])(
  'a file system without hard links (%s) is refused: without them a file could be overwritten',
  (code) => {
    const disk = {
      ...nodeFileSystem,
      linkSync: () => {
        throw fault(code);
      },
    };
    expect(archiveFile(request(), disk).says).toContain(`has no hard links (${code})`);
    expect(readdirSync(at.directory)).toEqual(['cfha-archive.json']);
  },
);

describe('of two writers at the same time', () => {
  /** The other writer finishes just before this one names its file. */
  const late = (theirs: Buffer) => ({
    ...nodeFileSystem,
    linkSync: (from: PathLike, to: PathLike) => {
      writeFileSync(to, theirs);
      nodeFileSystem.linkSync(from, to);
    },
  });

  it('with the same, both succeed', () => expect(archiveFile(request(), late(segment('a')))).toEqual({ code: 0 }));

  it('with another, the second one fails and the first one’s stays', () => {
    expect(archiveFile(request(), late(segment('b')))).toMatchObject({
      code: 1,
      says: expect.stringContaining('differs'),
    });
    expect(readFileSync(join(at.directory, first)).equals(segment('b'))).toBe(true);
  });
});

describe('the history of a promoted standby', () => {
  const name = (timeline: number, number: number) =>
    buildSegmentName(timeline, BigInt(number * segmentBytes), segmentBytes);
  const history = '00000004.history';

  /** Timeline 1 ends in segment 3, and timeline 3 at the start of segment 5. Timeline 2 is no ancestor. */
  function listQueued(directory: string): readonly string[] {
    const status = join(at.data, 'archive_status');
    mkdirSync(status);
    archived();
    for (const one of [first, name(1, 2), name(1, 3), name(2, 3), name(3, 3), name(3, 4), name(3, 5)]) {
      put(at.data, one, segment('a'));
      put(status, `${one}.done`, '');
    }
    put(status, `${name(1, 0)}.done`, '');
    put(at.data, history, '1\t0/300100\tpromoted\n3\t0/500000\tpromoted\n');
    expect(archiveFile({ ...request(history), directory }, nodeFileSystem).code).toBe(
      directory === at.directory ? 0 : 1,
    );
    return readdirSync(status)
      .flatMap((one) => (one.endsWith('.ready') ? one.slice(0, 24) : []))
      .sort();
  }

  it('queues the complete segments of its ancestors that the archive lacks', () => {
    expect(listQueued(at.directory)).toEqual([name(1, 2), name(3, 3), name(3, 4)]);
  });

  it('is archived with a warning if a segment cannot be queued, and the other segments are queued', () => {
    const history2 = '00000002.history';
    mkdirSync(join(at.data, 'archive_status'));
    put(at.data, first, segment('a'));
    put(at.data, `archive_status/${first}.done`, '');
    mkdirSync(join(at.data, `archive_status/${first}.ready`)); // makes the rename fail
    put(at.data, name(1, 2), segment('a'));
    put(at.data, `archive_status/${name(1, 2)}.done`, '');
    put(at.data, history2, '1\t0/300100\tpromoted\n');
    expect(archived(history2)).toEqual({ code: 0, says: expect.stringContaining('may lack segments') });
    expect(readdirSync(at.directory)).toContain(history2);
    expect(readdirSync(join(at.data, 'archive_status'))).toContain(`${name(1, 2)}.ready`);
  });

  it('is archived with a warning if it cannot be read, because PostgreSQL would archive nothing else', () => {
    mkdirSync(join(at.data, 'archive_status'));
    put(at.data, '00000002.history', 'garbage\n');
    expect(archived('00000002.history')).toEqual({
      code: 0,
      says: expect.stringContaining('no valid timeline history'),
    });
    expect(readdirSync(at.directory)).toContain('00000002.history');
  });

  it('queues all of them while the archive is away, so that no checkpoint removes them', () => {
    expect(listQueued(join(at.root, 'away'))).toEqual([first, name(1, 2), name(3, 3), name(3, 4)]);
  });
});
