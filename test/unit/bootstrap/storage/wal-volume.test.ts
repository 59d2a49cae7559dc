import { mkdirSync, mkdtempSync, readdirSync, readlinkSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from '@jest/globals';
import { listLabelledFolders } from '../../../../bootstrap/storage/selinux.ts';
import type { HostFacts } from '../../../../bootstrap/look/facts.ts';
import { listWalVolumeFindings } from '../../../../bootstrap/storage/wal-volume/findings.ts';
import { buildWalVolumeGoals } from '../../../../bootstrap/storage/wal-volume/goals.ts';
import { aContext, aFile, aSpec, PretendHosts } from '../pretend-hosts.ts';
import { attachFirstWalCall, discardFirstWalCall } from '../../../../bootstrap/storage/wal-volume/calls.ts';
import {
  readOwnerWalFacts,
  readWalPlaceFacts,
  type WalVolumeFact,
} from '../../../../bootstrap/storage/wal-volume/volume-facts.ts';
import { localExec } from '../../../../lib/host/processes/spawn.ts';

const contextWith = (wal: object) =>
  aContext(aSpec({ storage: { device: '/dev/sdb' }, postgres: { ...aFile.postgres, wal } }));
const plain = { directory: '/wal' };
const disk = { ...plain, storage: { device: '/dev/sdc' } };
const ours = { data: { state: 'ours', region: 'dc1', version: 15, systemId: '1' } } as const;
const aHost = (facts: readonly WalVolumeFact[], more: Partial<HostFacts> = {}): HostFacts => ({
  ...new PretendHosts(aContext()).host('db1'),
  walVolume: new Set(facts),
  ...more,
});

describe('postgres.wal', () => {
  it.each([
    [disk, aHost([]), /^\[\]$/],
    [disk, aHost(['linked', 'unmounted'], ours), /^\[\]$/],
    [plain, aHost(['exists', 'owned', 'linked', 'used'], ours), /^\[\]$/],
    [plain, aHost([], ours), /WAL_ELSEWHERE/],
    [plain, aHost(['exists', 'owned', 'used']), /WAL of other data/],
    [plain, aHost(['unmounted']), /not mounted/],
    [disk, aHost(['covering']), /would hide/],
    [disk, aHost([], { walStorage: { state: 'foreign' } }), /STORAGE_NOT_BLANK/],
    [disk, aHost(['exists', 'owned', 'linked'], { ...ours, walStorage: { state: 'blank' } }), /another device/],
    [{ ...plain, storage: { device: '/dev/sdb' } }, aHost([]), /another use/],
    [{ directory: '/var/lib/postgresql/15/main/wal' }, aHost([]), /overlaps/],
  ])('is judged by the preflight (%#)', (wal, host, finding) => {
    expect(JSON.stringify(listWalVolumeFindings(contextWith(wal), 'db1', host))).toMatch(finding);
  });

  it('gets no empty directory in the place of missing WAL', () => {
    const facts = { hosts: { db1: aHost(['linked'], ours), db2: aHost([]) } };
    const [goal] = buildWalVolumeGoals(contextWith(plain));
    expect(goal?.lacks(facts)).toHaveLength(2);
    expect(goal?.commands(facts)).toMatchObject([{ on: 'db2' }]);
  });

  it.each([
    [disk, '/wal'],
    [plain, '/wal/pg_wal'],
  ])('is labelled for SELinux (%#)', (wal, folder) => {
    const { spec, layout } = contextWith(wal);
    expect(listLabelledFolders(spec, layout, 'db1')).toContain(folder);
  });
});

describe('the WAL of the first instance', () => {
  const root = mkdtempSync(join(tmpdir(), "cfha wal's-"));
  afterAll(() => rmSync(root, { recursive: true }));
  const segment = '000000010000000000000001';

  function prepare(name: string) {
    const [volume, building] = [join(root, name, 'volume'), join(root, name, 'new')];
    for (const path of [volume, building]) mkdirSync(path, { recursive: true });
    const calls = { attach: attachFirstWalCall, discard: discardFirstWalCall };
    const run = (step: keyof typeof calls) =>
      void calls[step].run({ volume, building }, { exec: localExec, say: () => undefined });
    const look = (data: string) => readOwnerWalFacts({ volume, building }, data, true);
    return { volume, building, wal: join(building, 'pg_wal'), run, look };
  }

  it('is moved and linked, and discarded after an interruption', () => {
    const { volume, building, wal, run, look } = prepare('own');
    mkdirSync(wal);
    writeFileSync(join(wal, segment), 'x');
    run('attach');
    expect([readlinkSync(wal), readdirSync(volume)]).toEqual([volume, [segment]]);
    expect([look(root), look(building)]).toEqual([['owned'], ['linked', 'owned']]);
    expect(readWalPlaceFacts(volume)).toEqual(expect.arrayContaining(['exists', 'covering', 'exposed']));
    run('discard');
    expect(readdirSync(volume)).toEqual([]);
  });

  it('is not mistaken for the WAL of other data', () => {
    const { volume, building, wal, run, look } = prepare('other');
    symlinkSync(root, wal);
    writeFileSync(join(volume, segment), 'x');
    run('discard');
    expect(readdirSync(volume)).toEqual([segment]);
    expect(look(building)).toEqual(['owned', 'used']);
  });
});
