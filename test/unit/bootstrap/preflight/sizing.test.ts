import { totalmem } from 'node:os';
import { describe, expect, it } from '@jest/globals';
import { buildCapacityRequest, measureCapacity, type Capacity } from '../../../../bootstrap/hosts/capacity.ts';
import type { Facts } from '../../../../bootstrap/look/facts.ts';
import type { StorageFacts } from '../../../../bootstrap/storage/block-device.ts';
import { formatMessage, isNote } from '../../../../region/messages.ts';
import { buildArchiveMountedGoals } from '../../../../bootstrap/storage/goals.ts';
import { listSizingFindings } from '../../../../bootstrap/preflight/findings/sizing.ts';
import { findConsistencyProblems } from '../../../../region/file/consistency.ts';
import { localExec } from '../../../../lib/host/processes/spawn.ts';
import { asRoot } from '../../skipping.ts';
import { aContext, aFile, aSpec, PretendHosts } from '../pretend-hosts.ts';

const GB = 2 ** 30;
const roomy: Capacity = {
  processors: 8,
  memory: 8 * GB,
  swap: 0,
  hugePages: 0,
  systemSpace: { '/': 20 * GB },
  device: 100 * GB,
  archiveRoom: 25 * GB,
};
const specWith = (keys: object) => aSpec({ storage: { device: '/dev/sdb' }, postgres: { ...aFile.postgres, ...keys } });

function listFindings(keys: object, changes: Partial<Capacity> = {}, state: StorageFacts['state'] = 'blank') {
  const facts = { hosts: { db1: { storage: { state } } } } as unknown as Facts;
  return listSizingFindings(specWith(keys), { db1: { ...roomy, ...changes } }, facts);
}

describe('the size of a node', () => {
  const huge = { settings: { shared_buffers: '2GB', huge_pages: 'on' } };
  const archive = (space: string) => ({ archive: { directory: '/srv/wal', space } });

  it.each([
    ['defaults', {}, {}, []],
    ['shared_buffers above the memory', { settings: { shared_buffers: '8.5GB' } }, {}, ['MEMORY_SHORT']],
    ['shared_buffers in blocks of 8 kB', { settings: { shared_buffers: 2 ** 20 } }, {}, ['MEMORY_SHORT']],
    [
      'shared_buffers that fit only with swap',
      { settings: { shared_buffers: '9GB' } },
      { swap: 2 * GB },
      ['MEMORY_TIGHT'],
    ],
    ['too few huge pages', huge, { hugePages: 2 * GB }, ['MEMORY_SHORT']],
    ['enough huge pages', huge, { hugePages: 3 * GB }, []],
    ['many connections', { settings: { max_connections: 1000, work_mem: '16MB' } }, {}, ['MEMORY_TIGHT']],
    ['large vacuums', { settings: { maintenance_work_mem: '3GB', autovacuum_work_mem: -1 } }, {}, ['MEMORY_TIGHT']],
    ['small vacuums', { settings: { maintenance_work_mem: '3GB', autovacuum_work_mem: '1GB' } }, {}, []],
    ['unknown memory', { settings: { shared_buffers: '1TB' } }, { memory: undefined }, []],
    ['a device of the stated size', { space: '100GB' }, {}, []],
    ['a smaller device', { space: '101GB' }, {}, ['SPACE_SHORT']],
    ['an archive of the stated size', archive('25GB'), {}, []],
    ['a smaller archive', archive('26GB'), {}, ['ARCHIVE_SPACE_SHORT']],
    ['an archive that is not mounted', archive('26GB'), { archiveRoom: undefined }, []],
  ])('with %s', (_, keys, changes, codes) => {
    expect(listFindings(keys, changes).map(({ code }) => code)).toEqual(codes);
  });

  it('is not that of its first device once the volume exists, because a volume group can grow', () => {
    expect(listFindings({ space: '101GB' }, {}, 'made')).toEqual([]);
  });

  it('gives only notes if the region file states no demand', () => {
    const found = listFindings({}, { processors: 1, memory: GB / 2, systemSpace: { '/': GB / 2 }, device: GB });
    expect(found.map(({ code }) => code)).toEqual(['PROCESSORS_FEW', 'MEMORY_TIGHT', 'DISK_NEARLY_FULL']);
    expect(found.every(isNote)).toBe(true);
  });

  it.each([
    [{ memory: 7.9 * GB }, []],
    [{ memory: 4 * GB }, ['SIZES_DIFFER']],
    [{ processors: 4 }, ['SIZES_DIFFER']],
  ])('is compared with a second node that has %j', (changes, codes) => {
    const found = listSizingFindings(aSpec(), { db1: roomy, db2: { ...roomy, ...changes } }, { hosts: {} });
    expect(found.map(({ code }) => code)).toEqual(codes);
  });

  it('is measured', async () => {
    const found = await measureCapacity(buildCapacityRequest(aSpec()), localExec);
    expect(found).toMatchObject({ memory: totalmem(), device: undefined, archiveRoom: undefined });
    expect(Math.min(found.processors ?? 0, ...Object.values(found.systemSpace))).toBeGreaterThan(0);
  });
});

describe('postgres.archive.space', () => {
  asRoot.it('is measured, unless the archive has yet to be mounted', async () => {
    const measure = async (isMount: boolean) =>
      (await measureCapacity({ archive: { directory: '/etc/default', isMount } }, localExec)).archiveRoom;
    expect(await measure(false)).toBeGreaterThan(0);
    expect(await measure(true)).toBeUndefined();
  });

  it('is compared after bootstrap has mounted the archive', () => {
    const archive = { directory: '/srv/wal', mount: { from: 'filer:/wal' }, space: '25GB' };
    const context = aContext(specWith({ archive }));
    const measurement = buildArchiveMountedGoals(context)[0]?.commands(new PretendHosts(context).facts).at(-1);
    const stdout = JSON.stringify({ answer: { ...roomy, archiveRoom: 2 * GB } });
    const [note] = measurement?.readNotes?.({ code: 0, stdout, stderr: '' }) ?? [];
    expect(note && formatMessage(note).says).toContain('can grow to 2 GB, but needs 25 GB');
  });

  it.each([
    [{ directory: '/srv/wal', keep_days: 7 }, 0],
    [{ archive_command: '/bin/a %p', restore_command: '/bin/a %f %p' }, 1],
  ])('needs a directory: %j', (keys, problems) => {
    const postgres = { ...aFile.postgres, archive: { ...keys, space: '1GB' } };
    expect(findConsistencyProblems({ ...aFile, postgres })).toHaveLength(problems);
  });
});
