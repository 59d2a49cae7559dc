// A region from the backup of the production database.
import type { ProductionCase } from './fixture/stage.ts';

export const backupSourceCases: readonly ProductionCase[] = [];
