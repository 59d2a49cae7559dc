// Migrates a region built by hand on a testbed.
import { buildAfterWiki } from '../../harness/migration/after-wiki.ts';
import { beginDrill, drill, kills } from '../../harness/migration/drill.ts';
import { casesOf } from '../../harness/suite/chain.ts';
import { onTestbed } from '../../harness/suite/on-testbed.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { adoption, beginAdoption } from './adoption.ts';
import { beginDebian, debian } from './debian.ts';
import { beginMixed, mixed } from './mixed.ts';
import { beginWalk, walk } from './walk.ts';
import { wiki } from './wiki.ts';
import { beginUnfenced, unfenced } from './unfenced.ts';

await runSuite({
  labels: ['data-safety'],
  cases: [
    ...casesOf({ name: 'walk', level: 'release', begin: beginWalk, steps: walk }),
    ...casesOf({ name: 'drill', level: 'full', begin: beginDrill, steps: drill }),
    ...casesOf({ name: 'adopt', level: 'full', begin: beginAdoption, steps: adoption }),
    ...casesOf({ name: 'wiki', level: 'full', begin: buildAfterWiki, steps: wiki }),
    ...casesOf({ name: 'debian', level: 'full', begin: beginDebian, steps: debian }),
    ...casesOf({ name: 'mixed', level: 'full', begin: beginMixed, steps: mixed }),
    ...casesOf({ name: 'unfenced', level: 'full', begin: beginUnfenced, steps: unfenced }),
    ...casesOf({ name: 'kills', level: 'full', begin: beginDrill, steps: kills }),
  ],
  play: onTestbed({ name: 'migration' }),
});
