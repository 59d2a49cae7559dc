// The clients of verify's drills notice what goes wrong.
import { deepEqual, match } from 'node:assert/strict';
import { startDefaultClients } from '../../../../verify/client/default-clients.ts';
import { startTransfers } from '../../../../verify/client/transfers.ts';
import { createDrillSchema, readRowsBack } from '../../../../verify/client/writer.ts';
import { describeClientWaits } from '../../../../verify/measure/client-waits.ts';
import { findTransferProblems } from '../../../../verify/measure/transfers.ts';
import { startPrimary, type World } from '../../../harness/backup/servers.ts';
import { loginAt, readValue, sql, start, stop, untilTrue } from '../../../harness/postgres/instance.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { expect, waitUntil } from '../../../harness/waiting.ts';

async function hangClients(world: World): Promise<void> {
  const server = await startPrimary(world, 'archive_mode = off');
  const stopClients = startDefaultClients(loginAt(server));
  const untilWorking = () =>
    untilTrue(
      server,
      "select count(*) = 6 from pg_stat_activity where application_name = 'cfha verify' and backend_start < now() - interval '2s'",
    );
  await untilWorking();
  await stop(server, 'immediate');
  await start(server);
  await untilWorking();
  const pid = Number(await readValue(server, "select min(pid) from pg_stat_activity where query ~ '^listen'"));
  process.kill(pid, 'SIGSTOP');
  await sql(server, 'select');
  const waits = await stopClients().finally(() => process.kill(pid, 'SIGCONT'));
  match(describeClientWaits(waits), /^1 of 6 STILL HUNG after [\d.]+ s \(listen\)/);
}

async function damageTransfers(world: World): Promise<void> {
  const server = await startPrimary(world, 'archive_mode = off');
  await createDrillSchema(loginAt(server));
  const clients = await startTransfers(loginAt(server));
  expect(clients !== undefined, 'there are no accounts');
  const untilMore = (from = clients.acknowledged()) =>
    waitUntil('more transfers', () => clients.acknowledged() > from + 100, 60);
  await untilMore();
  await stop(server, 'immediate');
  await start(server);
  await untilMore().finally(clients.stop);
  const audit = (mayLose: boolean) =>
    clients.audit().then((summary) => summary && findTransferProblems(summary, mayLose));
  deepEqual(await audit(false), []);
  await sql(server, 'delete from cfha_verify.ledger where n = (select max(n) from cfha_verify.ledger)');
  deepEqual(await audit(true), [
    '1 acknowledged transfers are lost',
    '2 balances do not fit the ledger: a transfer is half applied',
  ]);
}

async function readBackHalfADay(world: World): Promise<void> {
  const server = await startPrimary(world, 'archive_mode = off');
  await createDrillSchema(loginAt(server));
  const written = 12 * 3600 * 50;
  const insert = "insert into cfha_verify.writes (run, n) select 'long', n from";
  await sql(server, `${insert} generate_series(1, ${written}) n where n <> 7; ${insert} generate_series(9, 10) n`);
  const present = await readRowsBack(loginAt(server), 'long', written);
  deepEqual(
    [present?.size, ...[6, 7, 8, 9, 10, 11, written].map((n) => present?.get(n))],
    [written - 1, 1, undefined, 1, 2, 2, 1, 1],
  );
}

export const clientCases: readonly Case<World>[] = [
  {
    level: 'full',
    name: 'drills: the rows of twelve hours are read back, with a lost and two double ones',
    play: readBackHalfADay,
  },
  {
    level: 'release',
    name: 'drills: default clients return after a crash, and one that hangs is reported',
    play: hangClients,
  },
  { level: 'release', name: 'drills: transfers survive a crash, and half a transfer is found', play: damageTransfers },
];
