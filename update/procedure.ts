// A procedure is an update, a major upgrade or a restore, as a list of steps that are safe to repeat. The finished steps are saved in a
// file on the first node that the region file lists. So if cfha is killed, the same command continues the procedure, even from another
// host. See docs/decisions/0028.
import * as z from 'zod';
import { absolutePath } from '../lib/config-file/values.ts';
import { OperationalError } from '../lib/host/processes/exec.ts';
import { parseJson } from '../lib/json.ts';
import { listNodes, runOn, scriptArgv, type ConnectedRegion } from './region.ts';

/**
 * One step of a procedure. `says` describes the step. The text must be unique in the procedure, because finished steps are recorded under
 * this text.
 */
export type Step = { readonly says: string; readonly run: () => Promise<unknown> };

export const createStep = (says: string, run: Step['run']): Step => ({ says, run });

const installationSchema = z.object({ data: absolutePath, bindir: absolutePath });

const procedureSchema = z.object({
  kind: z.enum(['rolling update', 'major upgrade', 'restore']),
  /** The start time of the procedure, in a form that can be part of a directory name. */
  stamp: z.string().regex(/^\w+$/),
  /** `primary`: the primary at the start. `successor`: the node that the procedure makes the primary; for a restore, the same node. */
  primary: z.string(),
  successor: z.string(),
  /**
   * The agent's `timeline` attributes of all nodes at the start of the procedure, as one text. Every promotion changes the attribute of the
   * promoted node, even the promotion at a start of the region. So a comparison reveals a failover or a restart during the procedure.
   */
  promotions: z.string(),
  /** The data directory and the bindir before (`from`) and after (`to`) the procedure. The two differ only for a major upgrade. */
  from: installationSchema,
  to: installationSchema,
  /** The options that select the point to restore, such as `--to`. */
  target: z.array(z.string()),
  /** The `says` texts of the finished steps. */
  done: z.array(z.string()),
  /** The finished steps of the rollback (option --back); undefined until the rollback has started. */
  undone: z.array(z.string()).optional(),
});

export type Procedure = Readonly<z.infer<typeof procedureSchema>>;

const procedureFile = '/var/lib/cfha/procedure.json';

export const procedureFileScripts = {
  read: '[ ! -e "$1" ] || cat "$1"',
  write: 'mkdir -p "${1%/*}"; printf "%s\\n" "$2" >"$1.new"; sync "$1.new"; mv "$1.new" "$1"; sync "${1%/*}"',
  remove: 'rm -f "$1"',
} as const;

const runOnFirstNode = (region: ConnectedRegion, script: string, ...words: readonly string[]) =>
  runOn(region, listNodes(region)[0] ?? '', scriptArgv(script, procedureFile, ...words));

/**
 * Returns the recorded procedure; undefined if there is none. An upgrade or a restore stays recorded after its last step, until an
 * administrator ends it with --accept or --back.
 */
export async function readProcedure(region: ConnectedRegion): Promise<Procedure | undefined> {
  const text = await runOnFirstNode(region, procedureFileScripts.read);
  const { data } = procedureSchema.safeParse(parseJson(text));
  if (text !== '' && data === undefined)
    throw new OperationalError(
      `${procedureFile} on the first node is damaged, or was written by another version of cfha`,
    );
  return data;
}

export const deleteProcedureFile = (region: ConnectedRegion): Promise<unknown> =>
  runOnFirstNode(region, procedureFileScripts.remove);

/** Returns the steps that have not finished yet. During a rollback (--back), `undone` lists the finished steps instead of `done`. */
export function listRemainingSteps({ done, undone }: Procedure, steps: readonly Step[]): readonly Step[] {
  return steps.filter(({ says }) => !(undone ?? done).includes(says));
}

/** Runs the remaining steps, and records each finished step on the first node. */
export async function runRemainingSteps(
  region: ConnectedRegion,
  procedure: Procedure,
  steps: readonly Step[],
): Promise<void> {
  const finished = [...(procedure.undone ?? procedure.done)];
  const record = () =>
    runOnFirstNode(
      region,
      procedureFileScripts.write,
      JSON.stringify({ ...procedure, [procedure.undone === undefined ? 'done' : 'undone']: finished }),
    );
  await record();
  for (const step of listRemainingSteps(procedure, steps)) {
    region.report(`[${steps.indexOf(step) + 1}/${steps.length}] ${step.says}`);
    await step.run();
    finished.push(step.says);
    await record();
  }
}
