// Two PostgreSQL resources that were given one tmpdir, the default among them.
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { act } from '../../../../harness/agent/scenario.ts';
import { nodeFolder, rootsFolder } from '../../../../harness/agent/side.ts';
import { expect } from '../../../../harness/waiting.ts';
import type { ServersCase } from '../case.ts';

export const cases: readonly ServersCase[] = [
  {
    number: 13,
    kind: 6,
    setup: 'servers',
    title: 'a second resource in a tmpdir is not started, is stopped, and continues no rewind of the first',
    play: async ({ cluster }) => {
      const pair = await cluster({});
      await pair.replicates();
      const tmpdir = join(nodeFolder(pair.side, 'n1'), 'tmp');
      const roots = rootsFolder(pair.side, 'n1');
      const mark = join(roots, 'tmpdir', encodeURIComponent(tmpdir));
      const other = { OCF_RESOURCE_INSTANCE: 'other', OCF_RESKEY_tmpdir: tmpdir, CFPGSQL_STATE: roots };
      await pair.must(0, act('stop', 'n2'));
      writeFileSync(join(roots, 'rejoin/cfpgsql/rejoin'), '1-0_3000000\n');
      await pair.must(6, act('start', 'n2', { env: other }));
      expect(pair.printed('n2').includes('[TMPDIR_TAKEN]'), 'the start does not say why');
      expect(existsSync(join(roots, 'rejoin/cfpgsql/rejoin')), 'the record of the rewind is gone');
      expect(pair.postmaster('n2') === undefined, 'the server of n2 runs');
      await pair.must(0, act('stop', 'n2', { env: other }));
      rmSync(join(roots, 'rejoin/cfpgsql/rejoin'));
      expect(readFileSync(mark, 'utf8') === 'cfpgsql\n', 'the mark is not the first one’s');
      // The stated way of a resource that was renamed.
      rmSync(mark);
      await pair.must(0, act('start', 'n2'));
      return 'The second one’s start returns 6 and names the first; its stop returns 0; no file is touched.';
    },
  },
];
