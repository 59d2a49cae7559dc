import { mkdtempSync, rmSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { afterAll, expect, it, jest } from '@jest/globals';
import { openArchive } from '../../../backup/tools/barman/archive.ts';
import type { Barman } from '../../../backup/tools/barman/catalog.ts';
import { addManifestSizes } from '../../../backup/tools/barman/manifest.ts';
import { openToolProgram } from '../../../backup/tools/external/program.ts';
import { parseManifest } from '../../../backup/tools/pgbackrest/manifest.ts';
import type { Job } from '../../../lib/jobs/job.ts';
import { limits } from '../../../lib/limits.ts';

const folder = mkdtempSync(join(tmpdir(), 'cfha-tool-files-'));
afterAll(() => rmSync(folder, { recursive: true }));

const job = { signal: new AbortController().signal, home: folder } as Job;

function createHugeFile(name: string): void {
  writeFileSync(join(folder, name), '');
  truncateSync(join(folder, name), limits.toolFile.max + 1);
}

it('refuses a huge manifest of Barman', async () => {
  createHugeFile('backup_manifest');
  await expect(addManifestSizes(folder)).rejects.toThrow('backup_manifest is larger than 500 MB');
});

it('refuses a huge or endless file in Barman’s archive', async () => {
  const settings = { wals_directory: folder, incoming_wals_directory: folder, streaming_wals_directory: folder };
  const archive = openArchive(() => Promise.resolve({ settings } as Barman));
  createHugeFile('00000002.history');
  symlinkSync('/dev/zero', join(folder, '00000003.history'));
  await expect(archive.read('00000002.history', buffer)).rejects.toThrow('is larger than 1.5 GB');
  await expect(archive.read('00000003.history', buffer)).rejects.toThrow('is not a regular file');
  expect(await archive.read('00000004.history', buffer)).toBeUndefined();
});

it('returns the binary output of a tool, or its failure', async () => {
  expect(await openToolProgram(job, ['printf']).withOutput(['\\377\\0'], readFile)).toEqual(Buffer.from([255, 0]));
  await expect(openToolProgram(job, ['false']).withOutput([], readFile)).rejects.toThrow('false failed');
});

it('ends a tool whose output never ends', async () => {
  const lowered = jest.replaceProperty(limits.toolFile, 'max', 2048);
  await expect(openToolProgram(job, ['yes']).withOutput([], readFile)).rejects.toThrow(
    'the output of yes is larger than 2 kB',
  );
  lowered.restore();
});

it('reads a manifest of pgBackRest across the chunks of its file', async () => {
  const files = Array.from({ length: 30_000 }, (_, n) => `pg_tblspc/7/PG_15_202209061/5/${n}={"size":2}`);
  const lines = [
    '[backup]\nbackup-lsn-start="0/00000001"\nbackup-lsn-stop="0/2"',
    '[backup:target]\npg_data={"path":"/data"}\npg_tblspc/7={"path":"/größe","tablespace-id":"7"}',
    '[metadata]\nannotation={"cfha-loss":"lost"}',
    '[target:file]',
    ...files,
    'pg_data/base/5/9={"size":1,"checksum-page":false}',
  ];
  const file = join(folder, 'backup.manifest');
  writeFileSync(file, lines.join('\n'));
  expect(await parseManifest((take) => openToolProgram(job, ['cat']).readLines([file], take))).toEqual({
    lsn: { start: 1n, stop: 2n },
    tablespaces: [{ oid: '7', location: '/größe', bytes: 60_000 }],
    loss: 'lost',
    damagedFiles: ['base/5/9'],
  });
}, 120_000);

it('refuses a manifest without line breaks', async () => {
  writeFileSync(join(folder, 'backup_manifest'), Buffer.alloc(limits.manifestLine.max + 1));
  await expect(addManifestSizes(folder)).rejects.toThrow('a line of more than 4 MB');
});
