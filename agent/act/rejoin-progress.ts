// Records the progress of a rewind or base backup (a rejoin) in a node attribute, which all nodes can read.
import { monotonicMs, timeOfDayMs } from '../../lib/host/clock.ts';
import { writeAttributeArgv } from '../../lib/pacemaker/attributes.ts';
import { parseCopyProgress, type CopiedBytes } from '../../lib/postgres/data/base-backup.ts';
import { attributes } from '../../meta/attributes.ts';
import type { RejoinMethod } from '../../meta/parameter-types.ts';
import type { ActionContext } from '../context.ts';

/**
 * The shortest time between two writes of the progress attribute. Each write makes Pacemaker calculate a new
 * transition.
 */
const minProgressIntervalMs = 5000;

/**
 * `follow` takes the next piece of the program's output. `settled` resolves when all writes of the attribute have
 * ended.
 */
type ProgressWriter = { readonly follow: (text: string) => void; readonly settled: () => Promise<unknown> };

/**
 * Returns a writer that copies the progress from the output of pg_rewind or pg_basebackup to a node attribute. The
 * writer does so only in the systemd unit that runs a long rewind or backup (the background job). Outside that unit,
 * the work must finish within the time-out of `start`, and is too short to need a progress report.
 */
export function createProgressWriter(method: RejoinMethod, context: ActionContext, bytes = 0): ProgressWriter {
  const since = Math.floor(timeOfDayMs() / 1000);
  let last = 0;
  let unwritten: CopiedBytes | undefined;
  let writing: Promise<unknown> = Promise.resolve();
  const write = (done: number, total: number): void => {
    last = monotonicMs();
    const value = `${method} ${done}/${Math.max(done, total)} since ${since}`;
    writing = writing.then(() => writeRejoinProgress(context, value));
  };
  if (context.job === true) write(0, bytes);
  const follow = (text: string): void => {
    const amount = context.job === true ? parseCopyProgress(text) : undefined;
    if (amount === undefined) return;
    unwritten = monotonicMs() - last < minProgressIntervalMs ? amount : undefined;
    if (unwritten === undefined) write(amount.done, amount.total);
  };
  // The last figures show `cfha rejoin` that the copy has ended.
  const settled = (): Promise<unknown> => {
    if (unwritten !== undefined) write(unwritten.done, unwritten.total);
    return writing;
  };
  return { follow, settled };
}

/**
 * Writes the node attribute that shows the progress of a rewind or base backup. The value undefined deletes the
 * attribute.
 */
export async function writeRejoinProgress(
  { call, exec, environment }: ActionContext,
  value: string | undefined,
  key: 'rejoin' | 'recovery' = 'rejoin',
): Promise<void> {
  const name = attributes[key].name(call.resource);
  const node = environment?.()['OCF_RESKEY_CRM_meta_on_node'] ?? call.node; // in the CIB's spelling, not in lower case
  const argv = writeAttributeArgv({ node, name, lifetime: 'reboot', value });
  await exec({ argv, timeoutMs: 5000 });
}
