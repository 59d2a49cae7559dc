// Carries the old server's replication slots to the first node. SQL can create a slot only at the present position, so
// the slot's own file is copied, with the WAL and the snapshots from which its decoding starts. The copy has the
// catalog rows that it needs, because the same slot has kept them on the old server.
import { readFileSync } from 'node:fs';
import * as z from 'zod';
import { basename, dirname } from 'node:path';
import { asServiceUser } from '../../../lib/host/files/as-owner.ts';
import { withRegularFile } from '../../../lib/host/files/bounded-read.ts';
import { readText, replaceFile } from '../../../lib/host/files/disk.ts';
import { isPresent, listMatching, makePrivateDirectory, removeFile, removeTree } from '../../../lib/host/files/tree.ts';
import type { User } from '../../../lib/host/identity.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { readSqlState } from '../../../lib/postgres/client/failure.ts';
import type { Session } from '../../../lib/postgres/client/session.ts';
import { findLackOfRoom } from '../../../lib/postgres/data/disk-space.ts';
import {
  formatSlotBundle,
  isDecodingFileOf,
  parseSlotBundle,
  type BundledSlot,
} from '../../../lib/postgres/slots/bundle.ts';
import { installSlots } from '../../../lib/postgres/slots/install.ts';
import { parseSlotState } from '../../../lib/postgres/slots/stored.ts';
import { parseLsn } from '../../../lib/postgres/wal/lsn.ts';
import { isSegmentName, selectSegments } from '../../../lib/postgres/wal/wal-files.ts';
import { runSql, type Client } from '../copy/clients.ts';
import { isCarriedSlot, slotSchema, slotsSql, type Slot } from './slots.ts';

/** What was read waits here until the follower has stopped. */
const locateStage = (data: string): string => `${data}/cfha-slots`;
const locateBundle = (data: string): string => `${locateStage(data)}/bundle`;
const locatePositions = (data: string): string => `${locateStage(data)}/positions.json`;

/** The first node's follower. */
type Target = Readonly<{ data: string; owner: User }>;

async function selectAll<T>(
  session: Session,
  shape: z.ZodType<T>,
  sql: string,
  values?: readonly unknown[],
): Promise<T[]> {
  const rows = await session.query(`SELECT row_to_json(r)::text AS row FROM (${sql}) r`, values);
  return rows.map(({ row }) => shape.parse(JSON.parse(String(row))));
}

export async function listCarriedSlots(session: Session, own: readonly string[]): Promise<readonly Slot[]> {
  return (await selectAll(session, slotSchema, slotsSql)).filter((slot) => isCarriedSlot(slot, own));
}

const pieceBytes = 2 ** 20;

async function fetchFile(session: Session, path: string): Promise<Buffer> {
  const pieces: Buffer[] = [];
  while (pieces.length === 0 || pieces.at(-1)?.length === pieceBytes) {
    const sql = "SELECT encode(pg_read_binary_file($1, $2, $3), 'base64') AS piece";
    const [row] = await session.query(sql, [path, pieces.length * pieceBytes, pieceBytes]);
    pieces.push(Buffer.from(String(row?.['piece']), 'base64'));
  }
  return Buffer.concat(pieces);
}

function writeStaged({ owner }: Target, file: string, content: string | Buffer): void {
  asServiceUser(owner, () => {
    makePrivateDirectory(dirname(file));
    replaceFile(file, content, { ...owner, mode: 0o600 });
  });
}

const listStagedSegments = ({ data, owner }: Target): readonly string[] =>
  asServiceUser(owner, () =>
    listMatching(locateStage(data))
      .map((path) => basename(path))
      .filter(isSegmentName),
  );

const rangeSql = `SELECT min(restart_lsn) AS from, pg_size_bytes(current_setting('wal_segment_size')) AS "segmentBytes",
  CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END AS to
FROM pg_replication_slots WHERE slot_name = ANY ($1)`;

const lsn = z.string().transform(parseLsn).pipe(z.bigint());
const rangeSchema = z.object({ from: lsn, to: lsn, segmentBytes: z.number() });

async function readRange(session: Session, slots: readonly Slot[]): Promise<z.infer<typeof rangeSchema>> {
  const [range] = await selectAll(session, rangeSchema, rangeSql, [slots.map(({ name }) => name)]);
  if (range === undefined) throw new OperationalError('the slots have no position');
  return range;
}

async function listNames(session: Session, folder: string): Promise<readonly string[]> {
  return (await session.query('SELECT pg_ls_dir($1) AS name', [folder])).map(({ name }) => String(name));
}

/** Fetches the complete segments. A checkpoint may meanwhile remove one that the slots have passed. */
async function stageSegments(session: Session, target: Target, slots: readonly Slot[]): Promise<void> {
  const { from, to, segmentBytes } = await readRange(session, slots);
  const range = { from, to: to - BigInt(segmentBytes), segmentBytes };
  const staged = listStagedSegments(target);
  const names = selectSegments(await listNames(session, 'pg_wal'), range).filter((one) => !staged.includes(one));
  // Each segment is copied once more, into pg_wal.
  const lack = asServiceUser(target.owner, () => findLackOfRoom(target.data, 2 * names.length * segmentBytes));
  if (lack !== undefined) throw new OperationalError(`the WAL of the replication slots does not fit: ${lack}`);
  for (const name of names) {
    try {
      writeStaged(target, `${locateStage(target.data)}/${name}`, await fetchFile(session, `pg_wal/${name}`));
    } catch (error) {
      if (readSqlState(error) !== '58P01') throw error;
    }
  }
}

/** Runs while the clients still work. The follower itself keeps the WAL that is written from now on. */
export async function stageSlotHistory(session: Session, target: Target, slots: readonly Slot[]): Promise<void> {
  asServiceUser(target.owner, () => removeTree(locateStage(target.data)));
  if (slots.length === 0) return;
  await stageSegments(session, target, slots);
  // The second round gets what was written during the first.
  await stageSegments(session, target, slots);
}

async function fetchSlot(session: Session, { name }: Slot): Promise<BundledSlot> {
  const state = await fetchFile(session, `pg_replslot/${name}/state`);
  const parsed = parseSlotState(state);
  if (parsed?.name !== name) throw new OperationalError(`the slot ${name} cannot be read`);
  return { ...parsed, state };
}

/** Runs when no consumer is connected any more. `earlier`: the carried slots while their receivers were. */
export async function stageSlots(session: Session, target: Target, earlier: readonly Slot[]): Promise<void> {
  const isCarried = (slot: Slot): boolean => slot.plugin !== null || earlier.some(({ name }) => name === slot.name);
  const present = (await selectAll(session, slotSchema, slotsSql)).filter(isCarried);
  if (present.length === 0) return;
  const slots: BundledSlot[] = [];
  for (const slot of present) slots.push(await fetchSlot(session, slot));
  const decodingFiles = new Map<string, Buffer>();
  for (const folder of ['pg_logical/snapshots', 'pg_logical/mappings'])
    for (const path of (await listNames(session, folder)).map((name) => `${folder}/${name}`))
      if (slots.some((slot) => isDecodingFileOf(slot, path))) decodingFiles.set(path, await fetchFile(session, path));
  const { segmentBytes } = await readRange(session, present);
  const bundle = { slots, decodingFiles, segments: listStagedSegments(target), segmentBytes };
  writeStaged(target, locatePositions(target.data), JSON.stringify(present));
  writeStaged(target, locateBundle(target.data), formatSlotBundle(bundle));
}

/** Puts the slots into the stopped copy, unless an earlier call has. */
export async function installStagedSlots({ data, owner }: Target): Promise<void> {
  const read = (file: string): Buffer =>
    asServiceUser(owner, () => withRegularFile(file, (handle) => readFileSync(handle)));
  if (!asServiceUser(owner, () => isPresent(locateBundle(data)))) return;
  const bundle = parseSlotBundle(read(locateBundle(data)).toString());
  await installSlots(bundle, { data, user: owner }, (name) => Promise.resolve(read(`${locateStage(data)}/${name}`)));
  asServiceUser(owner, () => removeFile(locateBundle(data)));
}

const advanceSql = `SELECT pg_replication_slot_advance(slot_name, :'position') FROM pg_replication_slots
WHERE slot_name = :'name' AND coalesce(confirmed_flush_lsn, restart_lsn) < :'position'`;

/** A slot's file may have an earlier position than its consumer has confirmed, which would repeat changes. */
export async function advanceSlots(copy: Client, data: string): Promise<void> {
  const list = readText(locatePositions(data));
  for (const { name, database, position } of z.array(slotSchema).parse(JSON.parse(list ?? '[]')))
    await runSql(copy, database ?? 'postgres', advanceSql, { name, position });
  removeTree(locateStage(data));
}
