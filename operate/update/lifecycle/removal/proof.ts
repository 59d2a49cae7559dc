// Measures that the plain PostgreSQL commits, and depends neither on a standby nor on cfha.
import type { Removal } from '../../../../lib/node/procedure/removal-record.ts';
import type { Argv } from '../../../../lib/host/processes/exec.ts';
import { quoteLiteral } from '../../../../lib/postgres/sql/quoting.ts';
import { describeReplay, runAsPostgres, runOn, waitForState, type ConnectedRegion } from '../../region.ts';
import { failIf, type AddResult } from '../plan.ts';
import { expectCommit, queryServer } from '../server.ts';
import { callsCfha } from './settings.ts';
import { addressUnit, findServiceName } from './units.ts';

export async function provePlainServer(region: ConnectedRegion, removal: Removal, addResult: AddResult): Promise<void> {
  const { primary, bindir, data, port } = removal;
  const query = (sql: string): Promise<string> => queryServer(region, removal, sql);
  await waitUntilReady(region, removal);
  const own = `array[${removal.slots.map(quoteLiteral).join()}]::name[]`;
  await query(
    `select pg_drop_replication_slot(slot_name) from pg_replication_slots where slot_type = 'physical' and slot_name = any (${own})`,
  );
  failIf((await query('show synchronous_standby_names')) !== '', `${primary} still has synchronous_standby_names`);
  const isArchiving = (await query('show archive_mode')) !== 'off';
  failIf(callsCfha(await query('show archive_command')), `archive_command on ${primary} still calls cfha`);
  await expectCommit(region, removal);
  const addresses = removal.addresses.map(({ address }) => address);
  for (const address of addresses)
    await runAsPostgres(region, primary, [
      `${bindir}/pg_isready`,
      `--host=${address}`,
      `--port=${port}`,
      '--timeout=60',
    ]);
  for (const unit of [findServiceName(removal), addressUnit]) await expectStartAtBoot(region, primary, unit);
  addResult(
    `${primary} runs ${data} under ${findServiceName(removal)}, also after a reboot, and has completed a test commit.`,
  );
  addResult(`Clients keep ${addresses.join(', ')}, port ${port}: ${addressUnit} adds each address at boot.`);
  addResult(
    isArchiving
      ? 'WAL is still archived, but cfha takes and expires no backup. Schedule both yourself.'
      : 'No WAL is archived, and no backup is taken.',
  );
  const slots = await query(`select string_agg(slot_name, ', ' order by slot_name) from pg_replication_slots`);
  if (slots !== '')
    addResult(`Left: the slots ${slots}, which belong to no node. Each keeps WAL until it is read or dropped.`);
}

const showPropertyArgv = (unit: string, name: string): Argv => [
  'systemctl',
  'show',
  '--value',
  `--property=${name}`,
  unit,
];

async function expectStartAtBoot(region: ConnectedRegion, node: string, unit: string): Promise<void> {
  const state = await runOn(region, node, showPropertyArgv(unit, 'UnitFileState'));
  failIf(
    state !== 'enabled',
    `${unit} is ${state} on ${node}, and would not start at boot. Run systemctl enable ${unit} there`,
  );
}

/** Debian's unit reports success even if the start fails, and before a long recovery has ended. */
async function waitUntilReady(region: ConnectedRegion, removal: Removal): Promise<void> {
  const { primary, data } = removal;
  const service = findServiceName(removal);
  await waitForState(region, `PostgreSQL accepts connections on ${primary}`, async () => {
    const state = await runOn(region, primary, showPropertyArgv(service, 'ActiveState'));
    failIf(
      state !== 'active',
      `${service} is ${state} on ${primary}. See journalctl -u ${service}, and PostgreSQL’s log`,
    );
    const status = await runAsPostgres(region, primary, ['sed', '-n', '8p', `${data}/postmaster.pid`]);
    return status === 'ready' || describeReplay(region, primary, data);
  });
}
