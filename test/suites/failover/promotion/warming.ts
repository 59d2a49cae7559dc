// A warm standby.
import { equal, rejects } from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { fetchPageList, warmStandby, writePageList } from '../../../../lib/postgres/warming/warming.ts';
import { makeFolder, startPrimary, type World } from '../../../harness/backup/servers.ts';
import { loginAt, readValue, sql, start, stop } from '../../../harness/postgres/instance.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { expect } from '../../../harness/waiting.ts';

export const warmingCase: Case<World> = {
  name: 'warming: the listed pages are read, also in a tablespace, and a dropped table is no error',
  level: 'release',
  play: async (world) => {
    const server = await startPrimary(world, 'archive_mode = off');
    const login = loginAt(server);
    equal(await fetchPageList(login), undefined);
    makeFolder(`${server.folder}/space`);
    await sql(server, `create tablespace space location '${server.folder}/space'`);
    await sql(
      server,
      'create table hot (n int) tablespace space; insert into hot select generate_series(1, 100000); create table gone as table hot',
    );
    await writePageList(login);
    const pages = await fetchPageList(login);
    expect(pages !== undefined, 'there is no list');
    await sql(
      server,
      'drop table gone; drop extension pg_prewarm; create role app; create schema authorization app; create extension pg_prewarm schema app',
    );
    await rejects(writePageList(login), /no superuser owns/);
    await stop(server, 'fast');
    writeFileSync(`${server.data}/standby.signal`, '');
    await start(server);
    const { signal } = new AbortController();
    const inSpace = {
      ...pages,
      listRanges: () => pages.listRanges().filter(({ tablespace }) => tablespace !== '1663'),
    };
    const bytes = Number(await readValue(server, "pg_table_size('hot')"));
    const read = await warmStandby(login, inSpace, signal);
    expect(read > 0.95 * bytes && read <= bytes, `${read} of ${bytes} bytes were read`);
    expect((await warmStandby(login, pages, signal)) > bytes, 'the catalogs were not read');
  },
};
