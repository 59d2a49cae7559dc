// `npm run contract`: writes the snapshot of the JSON keys.
import { writeFileSync } from 'node:fs';
import { readSources } from './json/sources.ts';
import { listJsonKeys, snapshotFile } from './json/values.ts';

writeFileSync(snapshotFile, `${listJsonKeys(readSources()).join('\n')}\n`);
