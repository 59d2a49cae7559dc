// Writes rows as the application does, and compares them without cfha.
import { readValue, type Instance } from '../../../harness/postgres/instance.ts';
import { staysWhile, waitUntil } from '../../../harness/waiting.ts';
import { runAsOwner, type Deployment } from './deployment.ts';
import { firstId } from './schema.ts';

const writesSql = `
insert into vms (name) values ('new'), ('newer');
update vms set name = md5(name) where id % 7 = 0;
delete from vms where id = (select min(id) from vms where name = 'new');
update miq_servers set heartbeat = now();
insert into authentications (userid) values ('operator');
insert into miq_queue (method_name) values ('capture');
insert into metric_rollups ("timestamp", cpu) values ('2026-01-15', random()), ('2026-02-15', random())`;

/** Does the work while each region commits a few transactions a second. A failed write fails the test. */
export function whileWriting<T>(regions: readonly Instance[], work: () => Promise<T>): Promise<T> {
  const write = async (): Promise<boolean> => {
    await Promise.all(regions.map((region) => runAsOwner(region, writesSql)));
    return true;
  };
  return staysWhile('the regions accept writes', write, work);
}

/** Waits until the global database has exactly those rows of each region's table that meet the condition. */
export async function untilEqual({ global, regions }: Deployment, table: string, condition = 'true'): Promise<void> {
  const checksum = `select md5(string_agg(t::text, ';' order by id)) from ${table} t where`;
  for (const region of regions) {
    const range = `id >= ${firstId(region.number)} and id < ${firstId(region.number + 1)}`;
    const isEqual = async (): Promise<boolean> =>
      (await readValue(global, `${checksum} ${range}`)) === (await readValue(region, `${checksum} ${condition}`));
    await waitUntil(`the global database has the rows of ${table} of region ${region.number}`, isEqual, 120);
  }
}
