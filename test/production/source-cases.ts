// The production database as the source of a new region.
import type { ProductionCase } from './fixture/stage.ts';

export const sourceCases: readonly ProductionCase[] = [];
