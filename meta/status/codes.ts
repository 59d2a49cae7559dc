// Selects among the problems and the warnings of a region's status.
import type { RegionCode } from './declaration.ts';
import { statusProblems } from './problems.ts';
import { statusWarnings } from './warnings.ts';

export const statusCodes: Readonly<Record<string, RegionCode>> = { ...statusProblems, ...statusWarnings };

export function listStatusCodes(fits: (declaration: RegionCode) => boolean): readonly string[] {
  return Object.entries(statusCodes).flatMap(([code, declaration]) => (fits(declaration) ? [code] : []));
}
