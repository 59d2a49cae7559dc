// Backups by pgBackRest and Barman, in the versions of Debian 11, 12 and 13.
import { barmanCases } from './tools/barman-cases.ts';
import { commonCases } from './tools/common-cases.ts';
import { pgbackrestCases } from './tools/pgbackrest-cases.ts';
import { restoredRegionCases } from './tools/region-cases.ts';
import { storeCases } from './tools/store-cases.ts';

export const toolCases = [...commonCases, ...storeCases, ...pgbackrestCases, ...barmanCases, ...restoredRegionCases];
