// The calls that write to disks and to the SELinux policy, with programs that only record their arguments.
import { describe, expect, it } from '@jest/globals';
import { formatDiskCall } from '../../../../bootstrap/storage/block-device.ts';
import { labelDirectoryCall, labelPortCall, readLabels } from '../../../../bootstrap/storage/labels.ts';
import { createSbdDiskCall } from '../../../../bootstrap/fencing/sbd/disk.ts';
import type { Exec, Result } from '../../../../lib/host/processes/exec.ts';
import { findFstabSource } from '../../../../lib/node/facts/mounts.ts';

type Answers = Readonly<Record<string, string | Partial<Result>>>;

/** The longest key with which a command line begins has its answer. Other programs succeed without a word. */
function record(answers: Answers) {
  const lines: string[] = [];
  const keys = Object.keys(answers).toSorted((one, other) => other.length - one.length);
  const exec: Exec = ({ argv }) => {
    const line = argv.join(' ');
    lines.push(line);
    const answer = answers[keys.find((key) => line.startsWith(key)) ?? ''] ?? '';
    return Promise.resolve({
      code: 0,
      stdout: '',
      stderr: '',
      ...(typeof answer === 'string' ? { stdout: answer } : answer),
    });
  };
  const changes = () => lines.filter((line) => /^(vgcreate|lvcreate|mkfs|sbd|semanage|restorecon|runuser)/.test(line));
  return { tools: { exec, say: () => undefined }, lines, changes };
}

const fails = { code: 1 };
const blank = { blockdev: '104857600\n', lsblk: 'sdx\n', blkid: { code: 2 }, vgs: { code: 5 } };
const plain = {
  device: '/dev/no-sdx',
  filesystem: 'xfs',
  group: '',
  volume: '',
  tag: 'cfha-dc1',
  uuid: '1-2',
} as const;
const withLvm = { ...plain, filesystem: 'ext4', group: 'no-vg', volume: 'pg' } as const;
const grouping = 'vgcreate -q --addtag cfha-dc1 no-vg /dev/no-sdx';
const volume = ['lvcreate -q -y -W y -l 100%FREE -n pg no-vg', 'mkfs.ext4 -q -U 1-2 /dev/no-vg/pg'];

describe('a disk', () => {
  it.each([
    ['is formatted', plain, {}, ['mkfs.xfs -q -m uuid=1-2 /dev/no-sdx']],
    ['is formatted once', plain, { blkid: '1-2\n' }, []],
    ['gets a group and a volume', withLvm, {}, [grouping, ...volume]],
    ['keeps the group of an interrupted run', withLvm, { vgs: '  cfha-dc1 /dev/no-sdx\n', cmp: fails }, volume],
  ])('%s', async (_, disk, answers, expected) => {
    const { tools, changes } = record({ ...blank, ...answers });
    await formatDiskCall.run(disk, tools);
    expect(changes()).toEqual(expected);
  });

  it.each<[string, Answers]>([
    ['a signature', { wipefs: 'sdx 0x438 ext4\n' }],
    ['signatures that cannot be read', { wipefs: fails }],
    ['a partition', { lsblk: 'sdx\nsdx1\n' }],
    ['too few bytes', { blockdev: '1048576\n' }],
    ['data at its start', { 'cmp -s -n 16777216 -i 0:0 /dev/no-sdx /dev/zero': fails }],
    ['data at its end', { 'cmp -s -n 1048576 -i 103809024:0 /dev/no-sdx /dev/zero': fails }],
    ['a group of another node', { vgs: '  cfha-dc2 /dev/no-sdx\n', wipefs: 'LVM2_member\n' }],
  ])('with %s is refused', async (_, answers) => {
    for (const disk of [plain, withLvm]) {
      const { tools, changes } = record({ ...blank, ...answers });
      await expect(formatDiskCall.run(disk, tools)).rejects.toThrow('/dev/no-sdx is not blank: nothing was done');
      expect(changes()).toEqual([]);
    }
  });

  it('gets a header of sbd only while it is blank', async () => {
    const request = { disk: plain.device, watchdogSeconds: 10, messageWaitSeconds: 20 };
    const [fresh, used] = [record(blank), record({ ...blank, cmp: fails })];
    await createSbdDiskCall.run(request, fresh.tools);
    await expect(createSbdDiskCall.run(request, used.tools)).rejects.toThrow('is not blank');
    expect([fresh.changes(), used.changes()]).toEqual([['sbd -d /dev/no-sdx -1 10 -4 20 create'], []]);
  });
});

it('fstab is read with its escapes, and without its comments', () => {
  const fstab = '#old /srv/a\\040b nfs\n\n  filer:/x\\040y\t/srv/a\\040b// nfs ro 0 0\nlater /srv/a\\040b nfs';
  expect(['/srv/a b', '/srv'].map((point) => findFstabSource(point, fstab))).toEqual(['filer:/x y', undefined]);
});

describe('SELinux', () => {
  const question = { server: '/no/postgres', data: '/no/data', user: 'postgres', folders: ['/no/data'], further: [] };
  const enforcing = { getenforce: 'Enforcing\n', matchpathcon: 'u:r:default_t:s0\n', realpath: fails };

  it.each<[Answers, object | undefined]>([
    [{ stat: 'u:r:var_t:s0\n' }, { wanted: 'default_t', is: 'var_t' }],
    [{ stat: fails }, { wanted: 'default_t' }],
    [{ stat: fails, matchpathcon: '<<none>>\n' }, { wanted: '<<none>>' }],
    [{ getenforce: 'Permissive\n' }, undefined],
  ])('is read as it answers: %j', async (answers, label) => {
    const { labels } = await readLabels(record({ ...enforcing, ...answers }).tools.exec, question);
    expect(labels?.['/no/data']).toStrictEqual(label);
  });

  it('changes the rule for a port that has another type', async () => {
    const { tools, changes } = record({ 'semanage port -a': fails });
    await labelPortCall.run({ type: 't', port: '5433' }, tools);
    expect(changes()).toEqual(['semanage port -a -t t -p tcp 5433', 'semanage port -m -t t -p tcp 5433']);
  });

  it('names the package of a missing semanage', async () => {
    const { tools } = record({ semanage: { code: undefined, failure: 'not found' } });
    await expect(labelPortCall.run({ type: 't', port: '5433' }, tools)).rejects.toThrow('policycoreutils-python-utils');
  });

  it.each([
    ['default_t', ['semanage fcontext -a -t t /usr(/.*)?']],
    ['t', []],
  ])('labels a directory whose rule has the type %s', async (type, rule) => {
    const { tools, changes } = record({ matchpathcon: `u:r:${type}:s0\n` });
    await labelDirectoryCall.run({ type: 't', pattern: '/usr(/.*)?', folder: '/usr', user: 'nobody' }, tools);
    expect(changes()).toEqual([...rule, 'restorecon /usr', 'restorecon -R -e /usr/lost+found /usr']);
  });
});
