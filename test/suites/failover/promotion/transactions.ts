// Long transactions before a planned shutdown.
import { deepEqual, equal, match } from 'node:assert/strict';
import { openSession } from '../../../../lib/postgres/client/session.ts';
import { createTransactionWait, noteLongTransactions } from '../../../../lib/postgres/transactions/long.ts';
import { askForValue } from '../../../../lib/postgres/transactions/open.ts';
import { startPrimary, type World } from '../../../harness/backup/servers.ts';
import { loginAt, sql, type Instance } from '../../../harness/postgres/instance.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { expect } from '../../../harness/waiting.ts';

async function nameAndAwait(primary: Instance, user: string): Promise<void> {
  const ask = (text: string) => askForValue(loginAt(primary, user), text);
  const batch = await openSession({ ...loginAt(primary), application: 'batch' });
  deepEqual(await noteLongTransactions(ask, {}), { transactions: [] });
  await batch.query("begin; select 'secret', pg_sleep(2)");
  const notes = await noteLongTransactions(ask, {});
  match(notes.warnings?.join() ?? '', /aborted: pid \d+ \(postgres in postgres, batch, (at least )?\d+ s/);
  deepEqual(
    notes.transactions?.map(({ state }) => state),
    [user === 'postgres' ? 'idle in transaction' : null],
  );
  expect(!JSON.stringify(notes).includes('secret'), 'the plan has the text of a query');
  const briefly = { waitForTransactions: 1, report: () => undefined };
  match((await createTransactionWait(ask, briefly)())?.refused ?? '', /not ended within 1 s: pid/);
  equal(await createTransactionWait(ask, { ...briefly, stopping: () => true })(), undefined);
  const report = () => void batch.query('commit; begin');
  equal(await createTransactionWait(ask, { waitForTransactions: 9, report })(), undefined);
  await batch.query('commit').finally(batch.end);
}

export const transactionCase: Case<World> = {
  name: 'transactions: a long one is named and awaited, also by a role without rights',
  level: 'release',
  play: async (world) => {
    const primary = await startPrimary(world, 'archive_mode = off');
    await sql(primary, 'create role plain login');
    for (const user of ['postgres', 'plain']) await nameAndAwait(primary, user);
    const wait = createTransactionWait((text) => askForValue(loginAt(primary, 'absent'), text), {
      waitForTransactions: 1,
      report: () => undefined,
    });
    match((await wait())?.refused ?? '', /cannot be listed/);
  },
};
