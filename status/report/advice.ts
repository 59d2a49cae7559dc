// Selects the advice of a status among the remedies of its findings. Pure.
import type { ReportedProblem } from './status-object.ts';

type Advised = { readonly todo: string; readonly remedy?: ReportedProblem['remedy'] };

/**
 * Returns the first remedy; undefined if there is none. If that is to wait, the first action that loses nothing follows
 * it.
 */
export function selectAdvice(findings: readonly Advised[]): string | undefined {
  const [first, ...more] = findings.filter(({ todo }) => todo !== '');
  if (first === undefined || first.remedy?.kind !== 'wait') return first?.todo;
  const { owner, besides } = first.remedy;
  // A finding without a typed remedy comes from an endpoint, which knows nothing of a colleague's command.
  const action = more.find(({ remedy }) =>
    remedy == null ? owner == null : remedy.kind === 'act' && remedy.lossy !== true,
  );
  if (action === undefined) return first.todo;
  return `${first.todo}${besides == null ? '. Besides:' : ';'} ${action.todo}`;
}
