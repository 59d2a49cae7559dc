import { afterAll, describe, expect, it } from '@jest/globals';
import fs, { existsSync, mkdtempSync, readdirSync, readlinkSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { makeData, readData, write } from '../../postgres/data/pretend-data.ts';
import { runInterrupted } from './interruption.ts';

const { classifyMissingData } = await import('../../../../../lib/postgres/data/data-directory.ts');
const { swapSteps } = await import('../../../../../lib/node/data/swap.ts');

const top = mkdtempSync(join(tmpdir(), 'cfha-swap-'));
afterAll(() => rmSync(top, { recursive: true }));

type Node = { readonly data: string; readonly ssd: string; readonly wal: string };

function makeNode({ staged = true } = {}): Node {
  const folder = mkdtempSync(join(top, "a node's "));
  const node = { data: join(folder, 'data'), ssd: join(folder, 'cfha-ssd'), wal: join(folder, 'wal') };
  makeData(node.data, 'former', { tablespace: node.ssd, wal: node.wal });
  write(join(node.wal, 'notes'), '');
  if (staged) makeData(`${node.data}.cfha-next`, 'new', { tablespace: join(node.ssd, 'cfha-next') });
  return node;
}

function run(name: keyof typeof swapSteps, { data }: Node): void {
  swapSteps[name]({ from: data, to: data, stamp: 'S' }, () => undefined);
}

/** Interrupts a step before each of its changes in turn. */
async function forEachInterruption(name: keyof typeof swapSteps, make: () => Node, check: (node: Node) => void) {
  for (let most = 0, ended = false; !ended; most++) {
    const node = make();
    ended = await runInterrupted(most, () => run(name, node));
    expect(ended && most < 10).toBe(false);
    check(node);
  }
}

function makeSwapped(): Node {
  const node = makeNode();
  run('replace', node);
  return node;
}

function expectAttached({ data, ssd, wal }: Node, name: string): void {
  expect(readData(data)).toEqual([name, name, name]);
  expect([readlinkSync(`${data}/pg_wal`), readlinkSync(`${data}/pg_tblspc/16384`)]).toEqual([wal, ssd]);
  expect(readdirSync(wal).filter((file) => !file.startsWith('0'))).toEqual(['notes']);
}

describe('a swap with a tablespace and linked WAL', () => {
  it('is completed after any interruption, and no server finds mixed data meanwhile', async () => {
    await forEachInterruption('replace', makeNode, (node) => {
      if (existsSync(node.data)) expectAttached(node, existsSync(`${node.data}.cfha-former`) ? 'new' : 'former');
      run('replace', node);
      expectAttached(node, 'new');
      expect(readData(`${node.data}.cfha-former`)).toEqual(['former', 'former', 'former']);
    });
  });
  it('is taken back after any interruption', async () => {
    await forEachInterruption('replace', makeNode, (node) => {
      run('returnFormer', node);
      run('removeNext', node);
      expectAttached(node, 'former');
    });
  });
  it('keeps both data if the way back is interrupted', async () => {
    await forEachInterruption('returnFormer', makeSwapped, (node) => {
      run('returnFormer', node);
      expectAttached(node, 'former');
      expect(readData(`${node.data}.cfha-abandoned-S`)).toEqual(['new', 'new', 'new']);
    });
  });
  it('leaves nothing of the former data once they are removed', () => {
    const node = makeSwapped();
    run('removeFormer', node);
    expectAttached(node, 'new');
    expect([readdirSync(node.ssd), existsSync(`${node.data}.cfha-former`)]).toEqual([['PG_15_1'], false]);
  });
  it('gives a node without a copy no data, but its WAL volume', () => {
    const node = makeNode({ staged: false });
    run('replace', node);
    expect([classifyMissingData(node.data), readlinkSync(`${node.data}/pg_wal`)]).toEqual(['empty', node.wal]);
  });
  it('abandons both data of another node, each with its own tablespace', () => {
    const node = makeSwapped();
    run('empty', node);
    expect([classifyMissingData(node.data), readlinkSync(`${node.data}/pg_wal`)]).toEqual(['empty', node.wal]);
    expect(readData(`${node.data}.cfha-abandoned-S`)).toEqual(['new', 'new', 'new']);
    expect(readData(`${node.data}.cfha-former.cfha-abandoned-S`)).toEqual(['former', 'former', 'former']);
  });
  it('leaves a directory without data after any interruption', async () => {
    await forEachInterruption('empty', makeSwapped, (node) => {
      run('empty', node);
      expect(classifyMissingData(node.data)).toBe('empty');
      expect(readData(`${node.data}.cfha-abandoned-S`)).toEqual(['new', 'new', 'new']);
      expect(readData(`${node.data}.cfha-former.cfha-abandoned-S`)).toEqual(['former', 'former', 'former']);
    });
  });
  it('moves a tablespace whose path is not UTF-8', () => {
    const node = makeNode();
    const location = Buffer.concat([Buffer.from(node.ssd), Buffer.from([0xe9])]);
    fs.renameSync(node.ssd, location);
    for (const [suffix, side] of [
      ['', ''],
      ['.cfha-next', '/cfha-next'],
    ] as const) {
      fs.unlinkSync(`${node.data}${suffix}/pg_tblspc/16384`);
      fs.symlinkSync(Buffer.concat([location, Buffer.from(side)]), `${node.data}${suffix}/pg_tblspc/16384`);
    }
    run('replace', node);
    expect([readData(node.data)[1], readData(`${node.data}.cfha-former`)[1]]).toEqual(['new', 'former']);
    expect(readlinkSync(`${node.data}/pg_tblspc/16384`, 'buffer')).toEqual(location);
  });
  it('keeps the tablespace of a lost data directory', () => {
    const node = makeNode();
    rmSync(node.data, { recursive: true });
    run('replace', node);
    run('removeFormer', node);
    expect(readData(node.data)).toEqual(['new', 'new', 'new']);
    expect(readdirSync(node.ssd).sort()).toEqual(['PG_15_1', expect.stringMatching(/^cfha-abandoned-/)]);
  });
  it.each([
    [16, ['PG_15_1']],
    [15, ['PG_15_1']],
  ])('removes a copy of version %i that shares the location, but not the data', (version, left) => {
    const node = makeNode({ staged: false });
    makeData(`${node.data}.cfha-next`, 'former', { tablespace: node.ssd, version });
    run('removeNext', node);
    expect(readdirSync(node.ssd)).toEqual(left);
  });
});
