// `npm run contract [-- RELEASE TREE]`: adds the new facts of the checkout, or of a release's tree, to a recording.
// Removes none.
import { realpathSync } from 'node:fs';
import { root } from '../../harness/checkout.ts';
import { say } from '../../harness/suite/case.ts';
import { findNewFacts } from './facts.ts';
import { addToRecording, readRecordings } from './recordings.ts';
import { deriveFacts } from './surface.ts';

const [release = 'unreleased', tree = root] = process.argv.slice(2);
const added = findNewFacts([...readRecordings().values()].flat(), await deriveFacts(realpathSync(tree)));
addToRecording(release, added);
say(`${release}: ${added.length} facts added`);
