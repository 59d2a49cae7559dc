// The short way through the front end, for a change that timers and scripts make: no question, and no plan before the
// result. Such a change gets no journal line, because no administrator has confirmed the run of a timer.
import { getCurrentChange } from '../changes/current.ts';
import type { Output } from '../host/terminal.ts';
import type { ChangeOptions } from './change.ts';
import { createReporter, printPlan, type Plan, type Report } from './plan.ts';

/** `print` prints the plan in the command's own form. `code` replaces the exit code 0. */
export type Preview = Exclude<Plan, { refused: string }> | { readonly print: () => void; readonly code?: number };

/** Both functions throw a refusal. */
export type UnattendedChange = {
  /** Looks, and writes nothing. Only `--plan` calls it, so a costly look is not made twice. */
  readonly plan: () => Preview | Promise<Preview>;
  readonly run: (report: Report) => number | Promise<number>;
};

export async function performUnattended(
  change: UnattendedChange,
  { plan, json }: Omit<ChangeOptions, 'yes'>,
  output: Output,
): Promise<number> {
  if (!plan) {
    await getCurrentChange()?.begin('');
    return change.run(createReporter(json, output));
  }
  const preview = await change.plan();
  if ('print' in preview) preview.print();
  else printPlan(preview, json, output);
  return 'code' in preview ? preview.code : 0;
}
