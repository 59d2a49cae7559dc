// Migrates a region built by hand on a testbed.
import { casesOf } from '../../harness/migration/chain.ts';
import { beginDrill, drill, kills } from '../../harness/migration/drill.ts';
import { onTestbed } from '../../harness/suite/on-testbed.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { adoption, beginAdoption } from './adoption.ts';
import { beginMixed, mixed } from './mixed.ts';

await runSuite({
  cases: [
    ...casesOf({ name: 'drill', level: 'default', begin: beginDrill, steps: drill }),
    ...casesOf({ name: 'adopt', level: 'full', begin: beginAdoption, steps: adoption }),
    ...casesOf({ name: 'mixed', level: 'full', begin: beginMixed, steps: mixed }),
    ...casesOf({ name: 'kills', level: 'full', begin: beginDrill, steps: kills }),
  ],
  play: onTestbed({ name: 'migration' }),
});
