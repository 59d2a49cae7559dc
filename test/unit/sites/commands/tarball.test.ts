import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  chmodSync,
  chownSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { unpackBackup } from '../../../../sites/commands/failback-backup.ts';
import { receiveBackup, type FailbackBackup } from '../../../../sites/commands/failback-folder.ts';
import { pairSchema } from '../../../../sites/config/schema.ts';
import type { Site } from '../../../../sites/config/site.ts';
import { asRoot } from '../../skipping.ts';
import { aGlobalFile } from '../pretend-sites.ts';

const user = { name: 'nobody', uid: 65534, gid: 65534, home: '/nonexistent' };
let base = '';
let data = '';

beforeEach(() => {
  base = mkdtempSync('/run/backup-');
  chmodSync(base, 0o755);
  data = join(base, 'theirs', 'data');
  mkdirSync(data, { recursive: true });
  for (const one of [join(base, 'theirs'), data]) chownSync(one, user.uid, user.gid);
});
afterEach(() => rmSync(base, { recursive: true, force: true }));

const controlData = `Database system identifier: 7
Database cluster state: shut down
Latest checkpoint location: 0/1000028
Latest checkpoint's TimeLineID: 1
Minimum recovery ending location: 0/0
Min recovery ending loc's timeline: 0
wal_log_hints setting: on
Data page checksum version: 0
Bytes per WAL segment: 16777216
WAL block size: 8192
`;
const asked: string[] = [];

function aSite(): Site {
  return {
    spec: pairSchema.parse({
      ...aGlobalFile,
      postgres: { ...aGlobalFile.postgres, data },
      failback: { folder: join(base, 'failback') },
    }),
    secret: undefined,
    site: 'first',
    user,
    exec: ({ argv }) => {
      asked.push(argv.join(' '));
      return Promise.resolve({ code: 0, stdout: controlData, stderr: '' });
    },
    log: () => undefined,
  };
}

/** A tar of these members, as root makes one; `size` is that of a file of zeroes. */
function tarOf(members: readonly object[]): Buffer {
  const make = `import io, json, sys, tarfile
out = io.BytesIO()
with tarfile.open(fileobj=out, mode='w:gz') as tar:
    for member in json.loads(sys.argv[1]):
        text = member.pop('text', '').encode()
        info = tarfile.TarInfo(member.pop('name'))
        for key, value in member.items():
            setattr(info, key, value.encode('latin1') if key == 'type' else value)
        if info.type == tarfile.REGTYPE: info.size = len(text)
        tar.addfile(info, io.BytesIO(text))
sys.stdout.buffer.write(out.getvalue())`;
  const { status, stdout, stderr } = spawnSync('python3', ['-c', make, JSON.stringify(members)]);
  if (status !== 0) throw new Error(stderr.toString());
  return stdout;
}

/** A sparse file of 2 GB, in the form that GNU tar gives it. */
function sparseTar(): Buffer {
  const folder = join(base, 'sparse');
  const script = `mkdir "$1"; truncate -s 2G "$1/hole"; tar -C "$1" --sparse -czf - .`;
  return spawnSync('sh', ['-euc', script, 'sparse', folder]).stdout;
}

async function received(site: Site, tar: Buffer, bytes: number): Promise<FailbackBackup> {
  const about = { systemId: '7', bytes, sha256: createHash('sha256').update(tar).digest('hex') };
  async function* input(): AsyncGenerator<Buffer> {
    yield await Promise.resolve(tar);
  }
  await receiveBackup(site.spec, about, input());
  return about;
}

const root = { uid: 0, gid: 0, uname: 'root' };
const honest = [
  { name: './', type: '5', mode: 0o750, ...root },
  { name: './PG_VERSION', text: '15\n', mode: 0o640, ...root },
  { name: './standby.signal', mode: 0o666, ...root },
  { name: './base', type: '5', mode: 0o777, ...root },
  { name: './base/1', text: 'x', mode: 0o755, ...root },
];

asRoot.describe('the failback’s backup', () => {
  it('is unpacked as PostgreSQL’s user: its owners are not root’s, and nothing is for others', async () => {
    const site = aSite();
    await unpackBackup(site, await received(site, tarOf(honest), 1000));
    const whole = `${data}.cfpgsql-new`;
    expect(readdirSync(whole).toSorted()).toEqual(['PG_VERSION', 'base']);
    for (const [name, mode] of [
      ['', 0o750],
      ['PG_VERSION', 0o640],
      ['base', 0o750],
      ['base/1', 0o750],
    ] as const) {
      const found = lstatSync(join(whole, name));
      expect([name, found.uid, found.gid, found.mode & 0o7777]).toEqual([name, user.uid, user.gid, mode]);
    }
    expect(readFileSync(join(whole, 'base/1'), 'utf8')).toBe('x');
    // PostgreSQL's programs are that user's too.
    expect(asked.filter((one) => one.includes('pg_controldata'))).toEqual([
      expect.stringMatching(new RegExp(`^runuser -u nobody -- `)),
    ]);
  });

  it.each<[string, () => Buffer, RegExp]>([
    [
      'with an absolute name',
      () => tarOf([...honest, { name: '/run/planted', text: 'x' }]),
      /has a path outside the target directory/,
    ],
    ['with ..', () => tarOf([...honest, { name: '../planted', text: 'x' }]), /has a path outside the target directory/],
    [
      'with a file through a link',
      () => tarOf([...honest, { name: './l', type: '2', linkname: 'base' }, { name: './l/x', text: 'x' }]),
      /written through a symbolic link/,
    ],
    [
      'with a link that leads out',
      () => tarOf([...honest, { name: './pg_wal', type: '2', linkname: '/etc' }]),
      /link to a path outside the target directory/,
    ],
    [
      'with a hard link',
      () => tarOf([...honest, { name: './h', type: '1', linkname: '/etc/shadow' }]),
      /neither a file/,
    ],
    ['with a setuid program', () => tarOf([...honest, { name: './sh', text: 'x', mode: 0o4755, ...root }]), /setuid/],
    [
      'with a device',
      () => tarOf([...honest, { name: './sda', type: '4', devmajor: 8, devminor: 0, ...root }]),
      /neither a file/,
    ],
    ['with 2 GB of holes', sparseTar, /more than the 1000 bytes/],
    ['that is no tar', () => Buffer.from('no tar'), /^tar: /],
  ])('%s is not unpacked, and nothing is changed', async (_, tar, problem) => {
    const site = aSite();
    const backup = await received(site, tar(), 1000);
    await expect(unpackBackup(site, backup)).rejects.toThrow(problem);
    expect(readdirSync(join(base, 'theirs'))).toEqual(['data']);
    expect(existsSync('/run/planted')).toBe(false);
  });

  it('that is not what was sent is not unpacked', async () => {
    const site = aSite();
    const backup = await received(site, tarOf(honest), 1000);
    await received(site, tarOf(honest.slice(0, 2)), 1000);
    await expect(unpackBackup(site, backup)).rejects.toThrow(/is damaged, its checksum differs/);
  });
});
