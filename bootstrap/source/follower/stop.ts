// Stops the old server for a cutover, and ends the first node's follower with that server's last record.
import * as z from 'zod';
import { asServiceUser } from '../../../lib/host/files/as-owner.ts';
import { deleteFile, exists } from '../../../lib/host/files/disk.ts';
import { execAs, type User } from '../../../lib/host/identity.ts';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import { runChecked } from '../../../lib/host/processes/checked.ts';
import { OperationalError, type Exec } from '../../../lib/host/processes/exec.ts';
import type { Session } from '../../../lib/postgres/client/session.ts';
import {
  checkpointLimitMs,
  dropSlots,
  loginSchema,
  queryOldServer,
  withOldServer,
} from '../../../lib/node/follower/old-server.ts';
import {
  findOwner,
  nameSlot,
  readEndPosition,
  readFollowerRecord,
  requireFollowerRecord,
  saveEndPosition,
  saveFollowerRecord,
  type FollowerRecord,
} from '../../../lib/node/follower/record.ts';
import { goBackCommand } from '../shutdown/bar.ts';
import { shutDownForGood, unbar } from '../shutdown/shutdown.ts';
import { installStagedSlots, listCarriedSlots, stageSlotHistory, stageSlots } from '../slots/carry.ts';
import { readReplay, stopUnit, waitForReplay, type Replay } from './server.ts';

const positionSql = `SELECT CASE WHEN pg_is_in_recovery() THEN (pg_control_checkpoint()).checkpoint_lsn
  ELSE pg_current_wal_insert_lsn() END::text AS lsn`;

async function readPosition(session: Session): Promise<string> {
  return z.object({ lsn: z.string().regex(/^[0-9A-F]+\/[0-9A-F]+$/) }).parse((await session.query(positionSql))[0]).lsn;
}

/** Returns the end of the old server's last record. */
async function waitForShutdownRecord(exec: Exec, record: FollowerRecord, stopLsn: string): Promise<string> {
  const read = (): Promise<Replay | undefined> => readReplay(exec, record, stopLsn);
  const replay = await waitForReplay(exec, read, ({ hasShutdown }) => hasShutdown);
  if (replay !== undefined) return replay.replayed;
  throw new OperationalError(
    `the last record of ${record.source.address} has not arrived. Run the command again. If that server has crashed, first run "${goBackCommand}" in its data directory, and start it`,
  );
}

/** The server is a standby if an administrator has started it to continue a cutover. */
async function stopWithSlots(session: Session, record: FollowerRecord, exec: Exec): Promise<void> {
  const own = record.nodes.map((node) => nameSlot(record.region, node));
  const target = { data: record.data, owner: await findOwner(exec, record) };
  // The clients still work during this checkpoint, which makes that of the shutdown short.
  await session.query('CHECKPOINT');
  if ((await queryOldServer(session)).isStandby) await waitForShutdownRecord(exec, record, await readPosition(session));
  const slots = await listCarriedSlots(session, own);
  await stageSlotHistory(session, target, slots);
  const whileClosed = async (): Promise<void> => {
    await stageSlots(session, target, slots);
    saveFollowerRecord({ ...record, stopLsn: await readPosition(session) });
  };
  await shutDownForGood(session, { spared: own, whileClosed });
}

/** The call outlives its caller, so no kill comes between its steps. */
export const stopOldServerCall = defineNodeCall({
  name: 'stop-old-server',
  request: loginSchema,
  answer: z.void(),
  run: (login, { exec }) =>
    withOldServer(
      login,
      async (session) => {
        const record = readFollowerRecord();
        if (record?.stage === 'following') return stopWithSlots(session, record, exec);
        const { isStandby, position } = await queryOldServer(session);
        if (!isStandby || position !== readEndPosition())
          throw new OperationalError('it has been a primary since the first node got its last record');
        await shutDownForGood(session, { spared: [], whileClosed: () => Promise.resolve() });
      },
      checkpointLimitMs,
    ),
});

/** An interrupted cutover may have left the copy running with its private socket. */
async function stopPrivateServer(exec: Exec, { bindir, data }: FollowerRecord, owner: User): Promise<void> {
  if (!asServiceUser(owner, () => exists(`${data}/postmaster.pid`))) return;
  const asOwner = execAs(owner, exec);
  if ((await asOwner({ argv: [`${bindir}/pg_ctl`, '-D', data, 'status'] })).code === 0)
    await runChecked(asOwner, [`${bindir}/pg_ctl`, '-D', data, '-m', 'fast', '-t', '3600', 'stop']);
}

/**
 * Ends the first node's follower once it has replayed the old server's shutdown, and lets its copy start as a primary.
 * The old server writes nothing after that record.
 */
export const completeFollowerCall = defineNodeCall({
  name: 'complete-follower',
  request: z.void(),
  answer: z.void(),
  run: async (_, { exec }) => {
    const record = requireFollowerRecord();
    if (record.stage !== 'complete') {
      if (record.stopLsn === undefined) throw new OperationalError('the old server has not been stopped');
      saveEndPosition(await waitForShutdownRecord(exec, record, record.stopLsn));
      saveFollowerRecord({ ...record, stage: 'complete' });
    }
    await stopUnit(exec);
    const owner = await findOwner(exec, record);
    await stopPrivateServer(exec, record, owner);
    await installStagedSlots({ data: record.data, owner });
    asServiceUser(owner, () => deleteFile(`${record.data}/standby.signal`));
  },
});

/** Leaves the old server as it was before the move. */
export const dropSlotsCall = defineNodeCall({
  name: 'drop-follower-slots',
  request: z.object({ login: loginSchema, slots: z.array(z.string()) }),
  answer: z.void(),
  run: ({ login, slots }) =>
    withOldServer(login, async (session) => {
      if (!(await queryOldServer(session)).isStandby) await unbar(session);
      await dropSlots(session, slots);
    }),
});
