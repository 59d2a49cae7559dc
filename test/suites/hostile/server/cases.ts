// A hostile server answers at the address that a client of ours connects to. A hostile role has created all that it can
// in a server.
import type { Case } from './case.ts';
import { cases as roles } from '../role/cases.ts';
import { cases as healthRole } from '../role/health-role.ts';
import { cases as agent } from './agent.ts';
import { cases as answers } from './answers.ts';
import { cases as encrypted } from './encrypted.ts';
import { cases as units } from '../units.ts';
import { cases as passwords } from './passwords.ts';
import { fullDiskCase } from '../full-disk.ts';

export const cases: readonly Case[] = [
  ...passwords,
  ...encrypted,
  ...answers,
  ...agent,
  ...roles,
  ...healthRole,
  ...units,
  fullDiskCase,
];
