// Clients that move amounts between accounts. Each transfer is a transaction of several statements, so a failure can
// fall between them.
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import * as z from 'zod';
import { parseJson } from '../../lib/json.ts';
import { readSqlState } from '../../lib/postgres/client/failure.ts';
import { readText, requireRow } from '../../lib/postgres/client/row.ts';
import {
  accountCount,
  summarizeTransfers,
  transferClientCount,
  type Transfer,
  type TransferSummary,
} from '../measure/transfers.ts';
import { classifyWriteError } from '../measure/writes.ts';
import type { Session } from './session.ts';
import { createReconnectingSession, queryPatiently, type WriteTargets } from './writer.ts';

const pauseMs = 100;

const createSql = `drop table if exists cfha_verify.accounts, cfha_verify.ledger;
 create table cfha_verify.accounts (id int primary key, balance bigint not null);
 create table cfha_verify.ledger (n int not null);
 insert into cfha_verify.accounts select generate_series(0, ${accountCount - 1}), 0`;

// One statement sees both tables at one moment.
const booksSql = `select json_build_object('ledger', array(select n from cfha_verify.ledger),
 'balances', array(select balance from cfha_verify.accounts order by id)) as books`;
const booksSchema = z.object({ ledger: z.array(z.number()), balances: z.array(z.number()) });

export type TransferClients = {
  readonly acknowledged: () => number;
  readonly stop: () => Promise<void>;
  /** Call it after `stop`. Returns undefined if the tables cannot be read. */
  readonly audit: () => Promise<TransferSummary | undefined>;
};

/** Returns undefined if the accounts cannot be created. */
export async function startTransfers(targets: WriteTargets): Promise<TransferClients | undefined> {
  if ((await queryPatiently(targets, createSql)) === undefined) return undefined;
  const state = { stopped: false, count: 0 };
  const transfers: Transfer[] = [];
  const running = Array.from({ length: transferClientCount }, async (_, client) => {
    const own = createReconnectingSession(targets);
    for (; !state.stopped; await sleep(randomInt(pauseMs))) {
      const transfer = await tryTransfer(own.connected, { client, n: ++state.count });
      transfers.push(transfer);
      if (transfer.outcome === 'acknowledged') continue;
      own.drop();
      await sleep(5 * pauseMs);
    }
    own.drop();
  });
  return {
    acknowledged: () => transfers.filter(({ outcome }) => outcome === 'acknowledged').length,
    stop: async () => {
      state.stopped = true;
      await Promise.all(running);
    },
    audit: async () => {
      const [row] = (await queryPatiently(targets, booksSql)) ?? [];
      const { data } = booksSchema.safeParse(parseJson(String(row?.['books'])));
      return data && summarizeTransfers(transfers, data);
    },
  };
}

async function tryTransfer(connect: () => Promise<Session>, who: Pick<Transfer, 'client' | 'n'>): Promise<Transfer> {
  // All clients lock the lower account first, which rules out deadlocks.
  const lower = randomInt(accountCount - 1);
  const accounts = [lower, randomInt(lower + 1, accountCount)] as const;
  const transfer = { ...who, accounts, amount: randomInt(1, 1_000_000), server: '' };
  const bookSql = 'update cfha_verify.accounts set balance = balance + $2 where id = $1';
  let isCommitting = false;
  try {
    const { query } = await connect();
    transfer.server = readText(
      requireRow((await query('begin; select pg_postmaster_start_time() as server'))[0]),
      'server',
    );
    await query(bookSql, [accounts[0], -transfer.amount]);
    await query(bookSql, [accounts[1], transfer.amount]);
    await query('insert into cfha_verify.ledger values ($1)', [who.n]);
    isCommitting = true;
    await query('commit');
    return { ...transfer, outcome: 'acknowledged' };
  } catch (error) {
    return { ...transfer, outcome: isCommitting ? classifyWriteError(readSqlState(error)) : 'failed' };
  }
}
