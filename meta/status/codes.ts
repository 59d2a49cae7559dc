// Selects among the problems and the warnings of a region's status.
import type { RegionCode } from './declaration.ts';
import { statusProblems } from './problems.ts';
import { statusWarnings } from './warnings.ts';

const declarations = { ...statusProblems, ...statusWarnings };
type Declarations = typeof declarations;

export const statusCodes: Readonly<Record<string, RegionCode>> = declarations;

/** The codes that are declared with `declareAction`. */
export type ActionCode = {
  [Code in keyof Declarations]: Declarations[Code] extends { action: string } ? Code : never;
}[keyof Declarations];

/** Returns the declared `To do` of a code, as plain text. */
export function formatAction(code: ActionCode, node = 'NODE'): string {
  return declarations[code].action.replaceAll('`', '').replaceAll('NODE', () => node);
}

export function listStatusCodes(fits: (declaration: RegionCode) => boolean): readonly string[] {
  return Object.entries(statusCodes).flatMap(([code, declaration]) => (fits(declaration) ? [code] : []));
}
