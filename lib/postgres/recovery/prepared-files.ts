// A rewind or a base backup can bring the file of a transaction that was prepared after the checkpoint at which the
// recovery begins. PostgreSQL removes such a file, and takes the transaction from the WAL. But 17 and 18 try a name
// with a wrong epoch, and then skip the WAL record because the file exists (ProcessTwoPhaseBuffer and PrepareRedoAdd in
// twophase.c). A promotion would lose that transaction.
import { asServiceUser } from '../../host/files/as-owner.ts';
import { deleteFile, listDirectory, readText, syncDirectory } from '../../host/files/disk.ts';
import { asUserArgv, type User } from '../../host/identity.ts';
import { OperationalError, type Exec } from '../../host/processes/exec.ts';
import { formatErrorMessage } from '../../host/system-error.ts';
import { formatLsn, parseLsn, type Lsn } from '../wal/lsn.ts';
import { printRecordsArgv, runWaldump, type WalSource } from '../wal/waldump.ts';

type StoppedServer = WalSource & Readonly<{ user: User; exec: Exec }>;

/** Before PostgreSQL 17, the names lack the epoch. */
const fullIdPattern = /^[0-9A-F]{16}$/;

/** `first`: the segment in which the recovery begins. `timeline`: its first eight digits. */
type Label = Readonly<{ first: string; timeline: string; checkpoint: Lsn }>;

export function parseLabel(label: string): Label {
  const [, first = '', timeline = '', location = ''] =
    /\(file ((\w{8})\w{16})\)\nCHECKPOINT LOCATION: (\S+)/.exec(label) ?? [];
  const checkpoint = parseLsn(location);
  if (checkpoint === undefined) throw new OperationalError('backup_label names no checkpoint');
  return { first, timeline, checkpoint };
}

/** Returns the next transaction ID at the checkpoint that a backup_label names. */
async function readNextId({ first, timeline, checkpoint: from }: Label, server: StoppedServer): Promise<bigint> {
  const { data, user, exec } = server;
  const findLast = (): string =>
    asServiceUser(user, () => listDirectory(`${data}/pg_wal`))
      .filter((name) => name.startsWith(timeline) && name.length === first.length)
      .toSorted()
      .at(-1) ?? first;
  const { stdout, stderr } = await runWaldump(
    (argv) => exec({ argv: asUserArgv(user, argv), timeoutMs: 10_000 }),
    printRecordsArgv(server, { timeline: Number.parseInt(timeline, 16), from }),
    () => [first, findLast()],
  );
  const [, epoch, id] = /desc: CHECKPOINT_.*; xid (\d+):(\d+);/.exec(stdout) ?? [];
  if (epoch === undefined || id === undefined)
    throw new OperationalError(`pg_waldump shows no checkpoint at ${formatLsn(from)}: ${stderr.trim().slice(-200)}`);
  return (BigInt(epoch) << 32n) + BigInt(id);
}

/** Call this before a start. Returns why such a file may remain; never throws. */
export async function removeFuturePreparedFiles(server: StoppedServer): Promise<string | undefined> {
  const { data, user } = server;
  const folder = `${data}/pg_twophase`;
  try {
    const names = asServiceUser(user, () => listDirectory(folder)).filter((name) => fullIdPattern.test(name));
    const label = names.length === 0 ? undefined : asServiceUser(user, () => readText(`${data}/backup_label`));
    if (label === undefined) return undefined;
    const next = await readNextId(parseLabel(label), server);
    asServiceUser(user, () => {
      for (const name of names.filter((one) => BigInt(`0x${one}`) >= next)) deleteFile(`${folder}/${name}`);
      syncDirectory(folder);
    });
    return undefined;
  } catch (error) {
    return `${formatErrorMessage(error)}. If the server logs "removing future two-phase state file", clone it again before a promotion`;
  }
}
