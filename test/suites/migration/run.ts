// Migrates a region built by hand on a testbed.
import { casesOf } from '../../harness/migration/chain.ts';
import { beginDrill, drill, kills } from '../../harness/migration/drill.ts';
import { onTestbed } from '../../harness/suite/on-testbed.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { adoption, beginAdoption } from './adoption.ts';
import { beginMixed, mixed } from './mixed.ts';

await runSuite({
  cases: [
    ...casesOf({ name: 'drill', core: true, begin: beginDrill, steps: drill }),
    ...casesOf({ name: 'adopt', core: false, begin: beginAdoption, steps: adoption }),
    ...casesOf({ name: 'mixed', core: false, begin: beginMixed, steps: mixed }),
    ...casesOf({ name: 'kills', core: false, begin: beginDrill, steps: kills }),
  ],
  play: onTestbed({ name: 'migration' }),
});
