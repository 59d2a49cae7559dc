import { afterAll, describe, expect, it } from '@jest/globals';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createSpawnExec } from '../../../../../lib/host/processes/spawn.ts';
import { buildCallCommand, parseCallAnswer } from '../../../../../lib/host/node-calls/call.ts';
import { findSwapObstacle, readStorage } from '../../../../../lib/postgres/data/layout.ts';
import { layoutCall, readLayout } from '../../../../../lib/node/data/layout.ts';
import { swapSteps } from '../../../../../lib/node/data/swap.ts';
import { makeData, write } from '../../postgres/data/pretend-data.ts';
import { asRoot } from '../../../skipping.ts';

const top = mkdtempSync(join(tmpdir(), 'cfha-layout-'));
afterAll(() => rmSync(top, { recursive: true }));
const makeFolder = (): string => mkdtempSync(join(top, 'a node '));
const check = (data: string): void => swapSteps.check({ from: data, to: data, stamp: '' });

it('the layout has the links, and the configuration files outside with their includes', () => {
  const folder = makeFolder();
  const [data, ssd, wal] = [`${folder}/data`, `${folder}/ssd`, `${folder}/wal`];
  makeData(data, 'one', { tablespace: ssd, wal });
  write(`${data}/postmaster.opts`, `postgres "-D" "${data}" "-c" "config_file=${folder}/etc/postgresql.conf"\n`);
  write(
    `${folder}/etc/postgresql.conf`,
    "# include 'no.conf'\nINCLUDE_DIR = 'conf.d' # more\ninclude_if_exists 'none'\n",
  );
  write(`${folder}/etc/conf.d/a.conf`, "include '../it''s.conf'\n");
  write(`${folder}/etc/it's.conf`, '');
  const storage = {
    data,
    wal: { kind: 'link', path: wal },
    tablespaces: [{ oid: '16384', location: ssd }],
    mounts: [],
  };
  const configFiles = ['postgresql.conf', 'conf.d/a.conf', "it's.conf"].map((name) => `${folder}/etc/${name}`);
  expect(readLayout(data)).toEqual({ ...storage, configFiles });
  expect(readStorage(data)).toEqual(storage);
  expect(findSwapObstacle(readStorage(data))).toBeUndefined();
  check(data);
});

describe('a swap is refused', () => {
  const relinkWal = (data: string, target: string): void => {
    rmSync(`${data}/pg_wal`, { recursive: true });
    symlinkSync(target, `${data}/pg_wal`);
  };
  it.each<[string, (data: string) => void]>([
    ['pg_tblspc/7, inside the data directory', (data) => mkdirSync(`${data}/pg_tblspc/7`)],
    ['base, inside the data directory. Move its', (data) => symlinkSync('../base', `${data}/pg_tblspc/7`)],
    ['base, inside the data directory. Move that', (data) => relinkWal(data, 'base')],
    ['which is missing', (data) => relinkWal(data, '../unmounted')],
  ])('%s', (words, change) => {
    const data = `${makeFolder()}/data`;
    makeData(data, 'one');
    change(data);
    expect(findSwapObstacle(readStorage(data))).toContain(words);
    expect(() => check(data)).toThrow(findSwapObstacle(readStorage(data)));
  });

  asRoot.it.each(['data', 'data/pg_wal', 'ssd/PG_15_1/5'])('a bind mount at %s', async (path) => {
    const folder = makeFolder();
    makeData(`${folder}/data`, 'one', { tablespace: `${folder}/ssd` });
    const mounted = [
      'unshare',
      '--mount',
      'sh',
      '-ec',
      'mount --bind "$0" "$0"; exec "$@"',
      `${folder}/${path}`,
    ] as const;
    const { argv, input } = buildCallCommand(layoutCall, { data: `${folder}/data` });
    const layout = parseCallAnswer(layoutCall, await createSpawnExec()({ argv: [...mounted, ...argv], input }));
    expect(findSwapObstacle(layout)).toContain(`${folder}/${path} is a `);
  });
});
