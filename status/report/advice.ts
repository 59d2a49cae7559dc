// Selects the advice of a status among the remedies of its findings. Pure.
import type { ReportedProblem } from './status-object.ts';

type Advised = { readonly todo: string; readonly remedy?: ReportedProblem['remedy'] };

/** A finding without a typed remedy comes from an endpoint, and always asks for an action. */
const readKind = ({ remedy }: Advised): string => remedy?.kind ?? 'act';
const isLossy = ({ remedy }: Advised): boolean => remedy?.lossy === true;

/**
 * Returns the first remedy; undefined if there is none. If that is to wait, the first action that loses nothing follows
 * it.
 */
export function selectAdvice(findings: readonly Advised[]): string | undefined {
  const [first, ...more] = findings.filter(({ todo }) => todo !== '');
  if (first === undefined || readKind(first) !== 'wait') return first?.todo;
  // An endpoint knows nothing of a colleague's command.
  const informed = first.remedy?.owner == null ? more : more.filter(({ remedy }) => remedy != null);
  return addAction(
    first,
    informed.find((one) => readKind(one) === 'act' && !isLossy(one)),
  );
}

function addAction(first: Advised, action: Advised | undefined): string {
  if (action === undefined) return first.todo;
  return `${first.todo}${first.remedy?.besides == null ? '. Besides:' : ';'} ${action.todo}`;
}
