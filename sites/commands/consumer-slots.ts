// Carries the replication slots of consumers through the switchover of two single servers. No WAL crosses the distance
// while clients wait, so the standby must have all that the slots need. docs/decisions/0018
import { join } from 'node:path';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { exists } from '../../lib/host/files/disk.ts';
import { removeTree } from '../../lib/host/files/tree.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { readConfiguredValues } from '../../lib/postgres/data/crash-recovery.ts';
import { adoptSlots } from '../../lib/postgres/slots/adoption.ts';
import { formatSlotBundle, parseSlotBundle, readSlotBundle } from '../../lib/postgres/slots/bundle.ts';
import { installSlots } from '../../lib/postgres/slots/install.ts';
import { listStoredSlots, locateSlot } from '../../lib/postgres/slots/stored.ts';
import { askForValue, type AskPrimary } from '../../lib/postgres/transactions/open.ts';
import { retentionSlotName } from '../../meta/consumer-slots.ts';
import { isRegion } from '../config/site-hosts.ts';
import type { Site } from '../config/site.ts';
import { buildLocalConnectionTarget, readLivePidFile } from '../site/local-server.ts';
import { takeStep } from '../site/steps.ts';
import { queryRow } from '../wal-retention/slot.ts';

const hasRegion = ({ spec }: Site): boolean => isRegion(spec.first) || isRegion(spec.second);

/** The physical slots with this prefix are the retention slot and those of a region's nodes. */
const consumerSlotsSql = `select coalesce(string_agg(slot_name || '=' || coalesce(substr(pg_walfile_name(restart_lsn), 9), ''), ' ' order by slot_name), '')
 from pg_replication_slots where not temporary and wal_status is distinct from 'lost'
 and (slot_type = 'logical' or not starts_with(slot_name, 'cfha_'))`;

const oldestSegmentSql = `select min(substr(name, 9) collate "C") as place from pg_ls_waldir() where name ~ '^[0-9A-F]{24}$'`;

/** `line`: for the plan. `obstacle`: why the switchover needs --force. */
type SlotCarryPlan = Readonly<{ line: string; obstacle?: string }>;

/** Returns undefined if the primary has no slot of a consumer. */
export async function planSlotCarry(site: Site, askPrimary: AskPrimary): Promise<SlotCarryPlan | undefined> {
  const words = (await askPrimary(consumerSlotsSql)).split(' ').filter(Boolean);
  const slots = words.map((word) => word.split('=')).map(([name = '', segment = '']) => ({ name, segment }));
  if (slots.length === 0) return undefined;
  const names = slots.map(({ name }) => name).join(', ');
  const line = `leave the replication slots ${names} behind: their consumers miss changes`;
  const override = 'drop a slot that has no consumer, or give the slots up with --force';
  if (hasRegion(site))
    return {
      line,
      obstacle: `a region cannot exchange the replication slots ${names} with the other site: ${override}`,
    };
  const oldest = String((await queryRow(site, oldestSegmentSql))?.['place']);
  const late = slots.flatMap(({ name, segment }) => (segment !== '' && segment < oldest ? name : []));
  if (late.length === 0) return { line: `copy the replication slots ${names}; this database may restart to load them` };
  const obstacle = `this site no longer has the WAL that the replication slots ${late.join(', ')} need: let their consumers catch up, ${override}`;
  return { line, obstacle };
}

const bundleHeading = 'slots\n';

/** On the stopped primary: returns the end of the output of `cfha sites hand-over`; empty without slots. */
export function describeOwnSlots(site: Site): string {
  if (hasRegion(site)) return '';
  const bundle = readSlotBundle(
    { data: site.spec.postgres.data, user: site.user },
    (name) => name !== retentionSlotName,
  );
  const slots = bundle.slots.filter(({ isValid }) => isValid);
  return slots.length === 0 ? '' : `${bundleHeading}${formatSlotBundle({ ...bundle, slots })}`;
}

/** On the standby, once it has all WAL. `answer`: the output of `cfha sites hand-over`. Throws if a slot is not loaded. */
export async function loadHandedSlots(site: Site, answer: string): Promise<void> {
  const [, text] = answer.split(`\n${bundleHeading}`);
  if (text === undefined) return;
  const superuser = buildLocalConnectionTarget(site, readLivePidFile(site));
  if (superuser === undefined) throw new OperationalError('the local database does not run');
  const owner = { data: site.spec.postgres.data, user: site.user };
  const config = await askForValue(superuser, 'show config_file');
  const configured = asServiceUser(site.user, () => readConfiguredValues({ data: owner.data, config }));
  const rest = await adoptSlots(parseSlotBundle(text), { ...owner, superuser, configured });
  if (rest.slots.length === 0) return;
  site.log(['INFO', 'Restarting the local database to load the replication slots']);
  await takeStep({ do: 'stop server' }, site);
  try {
    await installSlots(rest, owner, (name) =>
      Promise.reject(new OperationalError(`this site lacks the WAL file ${name}`)),
    );
  } finally {
    await takeStep({ do: 'start server' }, site);
  }
}

/** After a cancelled switchover, the copies would retain WAL, and nothing would keep the rows that they need. */
export async function dropHandedSlots(site: Site): Promise<void> {
  const slots = asServiceUser(site.user, () => listStoredSlots(site.spec.postgres.data));
  for (const { name } of slots.filter(({ isOfPrimary }) => isOfPrimary))
    await queryRow(site, `select pg_drop_replication_slot('${name}')`);
}

/** Removes the consumers' slots from the stopped data of a former primary, as a rewind or a clone does. */
export function removeFormerSlots({ spec, user }: Site): void {
  const { data } = spec.postgres;
  asServiceUser(user, () => {
    const wasPrimary = !exists(join(data, 'standby.signal'));
    for (const { name, isOfPrimary } of listStoredSlots(data))
      if (name !== retentionSlotName && (wasPrimary || isOfPrimary)) removeTree(locateSlot(data, name));
  });
}
