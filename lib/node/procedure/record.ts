// The record of a procedure: an update, a major upgrade or a restore of a region. `cfha update` and
// `cfha backup restore-region` write the record on one node, and bootstrap reads it. See docs/decisions/0028.
import * as z from 'zod';
import { absolutePath } from '../../config-file/values.ts';
import { parseJson } from '../../json.ts';
import { findStepOfText, stepIdSchema, type StepId } from './step-ids.ts';

export { procedureFile } from '../../changes/marks.ts';

const installationSchema = z.object({ data: absolutePath, bindir: absolutePath });

const startSchema = z.object({
  kind: z.enum(['rolling update', 'major upgrade', 'restore']),
  /** The start time of the procedure, in a form that can be part of a directory name. */
  stamp: z.string().regex(/^\w+$/),
  /**
   * `primary`: the primary at the start. `successor`: the node that the procedure makes the primary; for a restore, the
   * same node.
   */
  primary: z.string(),
  successor: z.string(),
  /**
   * The agent's `timeline` attributes of all nodes at the start of the procedure, joined by commas. Every promotion
   * changes the attribute of the promoted node, even the promotion at a start of the region. So a comparison reveals a
   * failover or a restart.
   */
  promotions: z.string(),
  /**
   * The data directory and the bindir before (`from`) and after (`to`) the procedure. The two differ only for a major
   * upgrade.
   */
  from: installationSchema,
  to: installationSchema,
  /** The options that select the point to restore, such as `--to`. */
  target: z.array(z.string()),
});

// Format 2 must not have the key `done`. A cfha that knows only format 1 would take the ids for unknown texts, and so
// for unchanged data.
const recordSchema = startSchema.extend({
  format: z.literal(2),
  /** `target` as the administrator has typed it, perhaps with a time such as "10 minutes ago". */
  typedTarget: z.array(z.string()).optional(),
  /** The values of --set, each as NAME=VALUE. */
  settings: z.array(z.string()),
  /** The path of postgresql.conf if that file is outside the data directory. */
  config: z.string().startsWith('/').optional(),
  finished: z.array(stepIdSchema),
  /** The finished steps of the rollback (option --back); undefined until the rollback has started. */
  rolledBack: z.array(stepIdSchema).optional(),
  /**
   * True once an upgrade or a restore has finished its last step. The record stays until --accept or --back has ended.
   */
  awaitsAccept: z.boolean(),
});

export type Procedure = Readonly<Omit<z.infer<typeof recordSchema>, 'format'>>;

const stepTextsSchema = z.array(z.string().transform(findStepOfText).pipe(stepIdSchema));

/** Format 1, of cfha 1.0.0, lists the texts of the finished steps. */
const firstFormatSchema = startSchema
  .extend({ format: z.undefined().optional(), done: stepTextsSchema, undone: stepTextsSchema.optional() })
  .transform(({ done, undone, ...start }) => ({
    ...start,
    settings: [],
    finished: done,
    rolledBack: undone,
    awaitsAccept: hasClonedAllStandbys(done, start.promotions),
  }));

/** The last steps of an upgrade or a restore clone each node but one. `promotions` has one entry for each node. */
const hasClonedAllStandbys = (finished: readonly StepId[], promotions: string): boolean =>
  finished.includes('start-region') &&
  finished.filter((id) => id.startsWith('clone:')).length >= promotions.split(',').length - 1;

/** Parses a record of any format. Returns undefined if the text is damaged, or has the format of a later cfha. */
export const parseProcedure = (text: string): Procedure | undefined =>
  z.union([recordSchema, firstFormatSchema]).safeParse(parseJson(text)).data;

export const formatProcedure = (procedure: Procedure): string => JSON.stringify({ ...procedure, format: 2 });
