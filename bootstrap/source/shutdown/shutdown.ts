// Shuts an old server down for good, by SQL alone: as a superuser, and from PostgreSQL 9.4 on.
import { setTimeout as sleep } from 'node:timers/promises';
import * as z from 'zod';
import { monotonicMs } from '../../../lib/host/clock.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { quoted } from '../../../lib/host/processes/shell.ts';
import { formatErrorMessage } from '../../../lib/host/system-error.ts';
import { readSqlState } from '../../../lib/postgres/client/failure.ts';
import type { Session } from '../../../lib/postgres/client/session.ts';
import { barFiles, barLines, formatIncludeLine, goBackCommand } from './bar.ts';

/** A program of COPY runs in the data directory. The scripts have no text of a user. */
const runInDataDirectory = (session: Session, script: string): Promise<unknown> =>
  session.query(`COPY (SELECT 1 WHERE false) TO PROGRAM $program$${script}$program$`);

const auto = 'postgresql.auto.conf';

/** The file may lack its last line feed. */
function formatBarScript(file: string): string {
  const include = quoted(formatIncludeLine(file));
  return `{ grep -qxF ${include} ${auto} || printf '\\n%s\\n' ${include} >>${auto}; } && printf '%s\\n' ${barLines.map(quoted).join(' ')} >${file}`;
}

function bar(session: Session): Promise<unknown> {
  const [signal, second] = barFiles;
  const ofPatroni = `{ [ ! -e patroni.dynamic.json ] || { ${formatBarScript(second)} && sync ${second}; }; }`;
  return runInDataDirectory(session, `${formatBarScript(signal)} && ${ofPatroni} && sync ${signal} ${auto} .`);
}

/** Takes back what `shutDownForGood` has written, on a primary that is to stay in use. */
export function unbar(session: Session): Promise<unknown> {
  const deletions = barFiles.map((file) => `-e ${quoted(`/^${formatIncludeLine(file)}$/d`)}`).join(' ');
  return runInDataDirectory(
    session,
    `${goBackCommand} && { ! grep -q ^include_if_exists ${auto} || sed -i ${deletions} ${auto}; }`,
  );
}

const othersSql = `SELECT pid FROM pg_stat_activity WHERE pid <> pg_backend_pid() AND usesysid IS NOT NULL
  AND (datid IS NOT NULL OR client_port IS NOT NULL) AND pid <> ALL ($1)`;

const sendersSql = 'SELECT active_pid AS pid FROM pg_replication_slots WHERE active AND slot_name = ANY ($1)';

const endLimitMs = 60_000;

/** A login that was accepted a moment before the signal appears a moment later, so there are two rounds. */
async function endOtherSessions(session: Session, spared: readonly string[]): Promise<void> {
  const deadline = monotonicMs() + endLimitMs;
  const senders = spared.length === 0 ? [] : (await session.query(sendersSql, [spared])).map(({ pid }) => pid);
  for (let round = 0; round < 2; round++) {
    await sleep(50);
    const pids = (await session.query(othersSql, [senders])).map(({ pid }) => pid);
    const endSql = 'SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid = ANY ($1)';
    while ((await session.query(endSql, [pids])).length > 0) {
      if (monotonicMs() > deadline) throw new OperationalError('a session of the old server does not end');
      await sleep(20);
    }
  }
}

type Shutdown = Readonly<{
  /** The slots of the standbys that must get the last record. */
  spared: readonly string[];
  /** Runs when no other client is connected, and none can connect. If it throws, the server can start as before. */
  whileClosed: () => Promise<void>;
}>;

const pidSql =
  "SELECT split_part(pg_read_file('postmaster.pid'), chr(10), 1)::int AS pid, pg_is_in_recovery() AS standby";

/**
 * A smart shutdown admits no login, and leaves this session alone. So a consumer of changes, which would hold up the
 * last checkpoint until it has confirmed everything, stays away once its session has ended. The fast shutdown then
 * writes that checkpoint, and waits until the standbys have it.
 */
export async function shutDownForGood(session: Session, { spared, whileClosed }: Shutdown): Promise<void> {
  const { pid, standby } = z
    .object({ pid: z.int().min(2), standby: z.boolean() })
    .parse((await session.query(pidSql))[0]);
  await bar(session);
  await runInDataDirectory(session, `kill -TERM ${pid}`);
  try {
    await endOtherSessions(session, spared);
    await whileClosed();
  } catch (error) {
    if (!standby) await unbar(session);
    throw new OperationalError(
      `${formatErrorMessage(error)}. The old server is shutting down with all its commits: start it again`,
    );
  } finally {
    await signalFastShutdown(session, pid);
  }
}

async function signalFastShutdown(session: Session, pid: number): Promise<void> {
  try {
    await runInDataDirectory(session, `kill -INT ${pid}`);
  } catch (error) {
    // The shutdown may end this session, or its program, first.
    if (![undefined, '57P01', '38000'].includes(readSqlState(error))) throw error;
  }
}
