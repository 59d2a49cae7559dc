import { spawnSync } from 'node:child_process';
import { describe, expect, it } from '@jest/globals';
import { findTarProblem, listTarMembersArgv } from '../../../../sites/commands/failback-tar-check.ts';

/** Makes a tar of members that no honest tar has, and returns what tar lists of it. */
function listingOf(members: readonly object[]): string {
  const make = `import io, json, sys, tarfile
out = io.BytesIO()
with tarfile.open(fileobj=out, mode='w:gz', format=tarfile.PAX_FORMAT) as tar:
    for member in json.loads(sys.argv[1]):
        text = member.pop('text', '').encode()
        info = tarfile.TarInfo(member.pop('name'))
        for key, value in member.items():
            setattr(info, key, value.encode('latin1') if key == 'type' else value)
        if info.type == tarfile.REGTYPE: info.size = len(text)
        tar.addfile(info, io.BytesIO(text))
sys.stdout.buffer.write(out.getvalue())`;
  const tar = spawnSync('python3', ['-c', make, JSON.stringify(members)], { maxBuffer: 64 * 1024 * 1024 });
  if (tar.status !== 0) throw new Error(tar.stderr.toString());
  const [program, ...argv] = listTarMembersArgv;
  const listed = spawnSync(program, argv, {
    input: tar.stdout,
    encoding: 'utf8',
    env: { LC_ALL: 'C', PATH: process.env['PATH'] },
  });
  if (listed.status !== 0) throw new Error(listed.stderr);
  return listed.stdout;
}

const directory = { name: './', type: '5', mode: 0o700 };
const [hard, symbolic, character, block, pipe] = ['1', '2', '3', '4', '6'];
const honest = [
  directory,
  { name: './PG_VERSION', text: '15\n', mode: 0o600 },
  { name: './base', type: '5', mode: 0o700 },
  { name: './base/1', text: 'x'.repeat(100), mode: 0o600 },
  { name: './a name with blanks', text: 'x', mode: 0o600 },
  { name: './server.crt', type: symbolic, linkname: 'PG_VERSION', mode: 0o777 },
];

describe('what a backup holds', () => {
  it('is accepted as a data directory has it', () => {
    expect(findTarProblem(listingOf(honest), 104)).toBeUndefined();
  });

  it('has no name that hides behind the padding of a longer date', () => {
    const members = [{ name: './a', mtime: 1.5 }, { name: '/etc/x' }];
    expect(findTarProblem(listingOf(members), 104)).toMatch(/outside the target directory/);
  });

  it('is not more than was announced', () => {
    expect(findTarProblem(listingOf(honest), 103)).toBe('more than the 103 bytes that were announced');
  });

  it.each<[string, object, RegExp]>([
    ['an absolute name', { name: '/etc/cron.d/x', text: 'x' }, /has a path outside the target directory/],
    ['a name with ..', { name: './base/../../x', text: 'x' }, /has a path outside the target directory/],
    [
      'a name with a line feed',
      { name: './x\n-rw------- 0/0 1 2026-01-01 00:00:00 y', text: 'x' },
      /has a path outside the target directory/,
    ],
    [
      'a link that leads out',
      { name: './pg_wal', type: symbolic, linkname: '/etc' },
      /link to a path outside the target directory/,
    ],
    [
      'a link up',
      { name: './base/up', type: symbolic, linkname: '../../x' },
      /link to a path outside the target directory/,
    ],
    [
      'a link up through another link',
      { name: './b', type: symbolic, linkname: 'server.crt/..' },
      /link to a path outside/,
    ],
    ['a link with an arrow in its name', { name: './a -> b', type: symbolic, linkname: 'c' }, /cannot be read/],
    ['a file behind a link', { name: './server.crt/x', text: 'x' }, /written through a symbolic link/],
    ['a file in the place of a link', { name: 'server.crt', text: 'x' }, /written through a symbolic link/],
    ['a hard link', { name: './hard', type: hard, linkname: './PG_VERSION' }, /neither a file/],
    ['a hard link that leads out', { name: './hard', type: hard, linkname: '/etc/shadow' }, /neither a file/],
    ['a block device', { name: './sda', type: block, devmajor: 8, devminor: 0 }, /neither a file/],
    ['a character device', { name: './mem', type: character, devmajor: 1, devminor: 1 }, /neither a file/],
    ['a pipe', { name: './postmaster.pid', type: pipe }, /neither a file/],
    ['a setuid program', { name: './sh', text: 'x', mode: 0o4755 }, /setuid/],
    ['a setgid program', { name: './sh', text: 'x', mode: 0o2755 }, /setuid/],
  ])('is refused with %s', (_, member, problem) => {
    expect(findTarProblem(listingOf([...honest, member]), 1000)).toMatch(problem);
  });

  it('is refused if tar prints what is no member', () => {
    expect(findTarProblem('something else\n', 1000)).toBe('a member that cannot be read: something else');
  });
});
