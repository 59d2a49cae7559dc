// CREATE TABLESPACE replays on a standby only if the directory is there.
import { chownSync, mkdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import type { Cluster } from '../../../../harness/agent/cluster.ts';
import { act } from '../../../../harness/agent/scenario.ts';
import { verify } from '../../../../harness/region/verify.ts';
import { expect, waitUntil } from '../../../../harness/waiting.ts';
import type { Case, TestbedCase } from '../case.ts';

const made = `select from pg_tablespace where spcname = 't'`;

/**
 * A start that has reached the consistent position before the tablespace arrives succeeds, and its server ends a moment
 * later.
 */
async function startUntilItFails(pair: Cluster): Promise<void> {
  for (let starts = 1; starts <= 5; starts++) {
    const [code] = await pair.does(act('start', 'n2'));
    if (code === 1) return;
    await waitUntil('the server of n2 has ended', () => Promise.resolve(pair.postmaster('n2') === undefined), 30);
  }
  throw new Error('no start of n2 returned 1');
}

const rewound: TestbedCase = {
  number: 21,
  kind: 8,
  setup: 'testbed',
  title: 'a tablespace on the primary only is reported; with its directory on both nodes a diverged primary is rewound',
  play: async ({ region }) => {
    const { stage, primary, standby, sh, sql } = region;
    const createDirectory = 'install -d -o postgres -m 700 /srv/ts';
    await sh(primary, createDirectory);
    await sql(primary, "create tablespace t location '/srv/ts'");
    await sql(primary, 'create table spaced tablespace t as select 1 as n');
    const { broken } = await verify(stage, '--static');
    expect(broken.includes('TABLESPACE_MISSING'), `broken checks: ${broken.join()}`);
    await sh(standby, `${createDirectory}; crm_resource --cleanup`);
    await region.untilReceives(standby, 180);
    await region.untilStreaming(60);
    await sh(primary, "pkill -STOP -f 'postgres: .*[w]alsender'");
    await sql(primary, 'insert into spaced values (2); checkpoint');
    await stage.testbed.power('off', primary);
    await region.untilPrimary(standby, 120);
    await region.untilReceives(primary, 240);
    const hasOneRow = async () => (await sql(primary, 'select count(*) from spaced').catch(String)) === '1';
    await waitUntil(`${primary} has the rows of ${standby}`, hasOneRow, 60);
    return 'cfha verify names the missing directory; after the failover the former primary is rewound, with its tablespace.';
  },
};

export const cases: readonly Case[] = [
  rewound,
  {
    number: 21,
    kind: 8,
    setup: 'servers',
    title: 'a tablespace is made in a directory that the standby lacks: its start names the directory',
    play: async ({ cluster, folder }) => {
      const pair = await cluster({ mode: 'async' });
      await pair.replicates();
      const place = join(folder, 'ts');
      const { uid, gid } = pair.side.rig.owner;
      mkdirSync(place);
      chownSync(place, uid, gid);
      // both servers are on this machine: the directory is gone before the standby replays
      await pair.must(0, act('stop', 'n2'));
      await pair.ask('n1', `create tablespace t location '${place}'`);
      renameSync(place, `${place}-of-n1`);
      await startUntilItFails(pair);
      const told = pair.printed('n2').trimEnd().split('\n').at(-1) ?? '';
      expect(told.includes(place) && told.includes('[TABLESPACE_MISSING]'), `the start's message is: ${told}`);
      mkdirSync(place);
      chownSync(place, uid, gid);
      await pair.must(0, act('start', 'n2'));
      await waitUntil('n2 has the tablespace', async () => (await pair.ask('n2', made)).length === 1, 20);
      return 'The start returns 1 and names the directory; once that is made, the standby starts and replays.';
    },
  },
];
