// The major upgrade of the production database.
import type { ProductionCase } from './fixture/stage.ts';

export const upgradeCases: readonly ProductionCase[] = [];
