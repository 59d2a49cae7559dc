import { afterAll, describe, expect, it } from '@jest/globals';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readlinkSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { classifyMissingData } from '../../../../../lib/postgres/data/data-directory.ts';
import { swapScripts } from '../../../../../lib/postgres/data/swap.ts';
import { makeData, readData, write } from './pretend-data.ts';

const top = mkdtempSync(join(tmpdir(), 'cfha-swap-'));
afterAll(() => rmSync(top, { recursive: true }));
const manyProcessesMs = 600_000;

type Node = { readonly data: string; readonly ssd: string; readonly wal: string };

function makeNode({ staged = true } = {}): Node {
  const folder = mkdtempSync(join(top, "a node's "));
  const node = { data: join(folder, 'data'), ssd: join(folder, 'cfha-ssd'), wal: join(folder, 'wal') };
  makeData(node.data, 'former', { tablespace: node.ssd, wal: node.wal });
  write(join(node.wal, 'notes'), '');
  if (staged) makeData(`${node.data}.cfha-next`, 'new', { tablespace: join(node.ssd, 'cfha-next') });
  return node;
}

/** Runs a program, which ends like a killed one after `renames` renames. Returns false if it was ended so. */
function run(name: keyof typeof swapScripts, { data }: Node, renames = 1000): boolean {
  const count = join(data, '../renames');
  write(count, '');
  const faults = `sync() { :; }; mv() { command mv "$@"; echo >>"$COUNT"; [ "$(wc -l <"$COUNT")" -lt ${renames} ] || exit 99; }\n`;
  const argv = ['-euc', faults + swapScripts[name], name, data, data, 'S'];
  const { status, stderr } = spawnSync('sh', argv, { encoding: 'utf8', env: { ...process.env, COUNT: count } });
  if (status !== 0 && status !== 99) throw new Error(stderr);
  return status === 0;
}

/** Interrupts a program after each of its renames in turn. */
function forEachInterruption(name: keyof typeof swapScripts, make: () => Node, check: (node: Node) => void): void {
  for (let renames = 1, ended = false; !ended; renames++) {
    const node = make();
    ended = run(name, node, renames);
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
  it(
    'is completed after any interruption, and no server finds mixed data meanwhile',
    () => {
      forEachInterruption('replace', makeNode, (node) => {
        if (existsSync(node.data)) expectAttached(node, 'new');
        run('replace', node);
        expectAttached(node, 'new');
        expect(readData(`${node.data}.cfha-former`)).toEqual(['former', 'former', 'former']);
      });
    },
    manyProcessesMs,
  );
  it(
    'is taken back after any interruption',
    () => {
      forEachInterruption('replace', makeNode, (node) => {
        run('returnFormer', node);
        run('removeNext', node);
        expectAttached(node, 'former');
      });
    },
    manyProcessesMs,
  );
  it(
    'keeps both data if the way back is interrupted',
    () => {
      forEachInterruption('returnFormer', makeSwapped, (node) => {
        run('returnFormer', node);
        expectAttached(node, 'former');
        expect(readData(`${node.data}.cfha-abandoned-S`)).toEqual(['new', 'new', 'new']);
      });
    },
    manyProcessesMs,
  );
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
