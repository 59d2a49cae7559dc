// Finishes the first checkpoint of a new primary before PostgreSQL 15, where the replication role may not request one.
// PostgreSQL spreads that checkpoint over minutes. Meanwhile no node can be rewound, and in version 13 no standby can
// become synchronous.
import { findNode, isPrimary } from '../../../lib/pacemaker/cib/region-view.ts';
import { query } from '../../../lib/postgres/client/session.ts';
import {
  findLocalTarget,
  queryRows,
  requireRows,
  type LocalTarget,
} from '../../../status/collect/server/service-access.ts';
import type { Actor } from '../../actor.ts';
import { isSettled, type MeasureContext } from '../../measurer.ts';

const dueSql = `select from pg_control_checkpoint() where current_setting('server_version_num')::int < 150000
 and timeline_id < ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int`;

const hourMs = 3_600_000;

function hasReturningPeer(context: MeasureContext): boolean {
  const { view, node } = context;
  const own = findNode(view, node);
  const hasPeer = view.nodes.some((one) => one !== own && one.online);
  return isSettled(context) && isPrimary(view, own) && hasPeer && !view.maintenance;
}

async function finishCheckpoint(target: LocalTarget, log: MeasureContext['log']): Promise<void> {
  const [due = []] = await queryRows(target, [dueSql]);
  if (due.length === 0) return;
  log('the first checkpoint after the promotion is finished at full speed, so that a standby can return');
  const answers = await query({ ...target, timeoutMs: hourMs }, (done) => ['checkpoint'][done.length]);
  for (const answer of answers) requireRows(answer, target);
}

export function createCheckpointTask(): Actor {
  let isTried = false;
  const act = async (context: MeasureContext): Promise<undefined> => {
    if (findNode(context.view, context.node)?.role !== 'Promoted') isTried = false;
    const target = !isTried && hasReturningPeer(context) ? await findLocalTarget(context) : undefined;
    if (target === undefined) return;
    isTried = true;
    await finishCheckpoint(target, context.log);
  };
  return { topic: { name: 'checkpoint' }, intervalMs: 2000, limitMs: hourMs, act };
}
