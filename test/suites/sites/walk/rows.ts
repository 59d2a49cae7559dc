// The rows and roles of a pair, as a client and both servers show them. A look costs one psql, which is far cheaper
// than a status.
import { gtm, passwords, type Pair, type SiteNode } from '../../../harness/sites/pair.ts';
import { addressOf } from '../../../harness/testbed/layout.ts';
import { expect, untilFits } from '../../../harness/waiting.ts';
import { ask } from '../bootstrap/stage.ts';

/** Returns the answer that a client on a third host gets from a site; undefined after any error. */
async function askAsClient(pair: Pair, node: SiteNode, sql: string): Promise<string | undefined> {
  const uri = `postgresql://cloudforms:${passwords.cloudforms}@${addressOf(node)}/vmdb_production?connect_timeout=5`;
  const { code, stdout } = await pair.on(gtm, ['psql', '-XAtqc', sql, uri], { timeoutMs: 60_000 });
  return code === 0 ? stdout.trim() : undefined;
}

export async function expectClosed(pair: Pair, node: SiteNode): Promise<void> {
  expect((await askAsClient(pair, node, 'select 1')) === undefined, `a client reaches ${node}`);
}

const rowsSql = "select string_agg(n::text, ' ' order by n) from walk";
const acknowledged: number[] = [];

/**
 * Adds a row as a client, as soon as the site accepts it. The site must then have exactly the rows that were added in
 * this way.
 */
export async function addRow(pair: Pair, node: SiteNode): Promise<void> {
  const n = acknowledged.length + 1;
  const insert = `create table if not exists walk (n int primary key); insert into walk values (${n}) on conflict do nothing`;
  const tryInsert = () => askAsClient(pair, node, insert);
  await untilFits(`${node} accepts a row`, tryInsert, (answer) => answer !== undefined);
  acknowledged.push(n);
  const rows = await ask(pair, node, rowsSql);
  expect(rows === acknowledged.join(' '), `${node} has the rows ${rows}, not 1 to ${n}`);
}

/** Adds a row that the pair must not keep, behind the gate. */
export const addAbandonedRow = (pair: Pair, node: SiteNode) => ask(pair, node, 'insert into walk values (0)');

/** The site accepts a new row and has all earlier ones. The other site receives the same rows, and admits no client. */
export async function expectPrimary(pair: Pair, primary: SiteNode): Promise<void> {
  const standby = primary === 'db1' ? 'db2' : 'db1';
  await addRow(pair, primary);
  const readRows = () => ask(pair, standby, `${rowsSql} where pg_is_in_recovery()`).catch(String);
  await untilFits(`${standby} is a standby with the same rows`, readRows, (rows) => rows === acknowledged.join(' '));
  await expectClosed(pair, standby);
}
