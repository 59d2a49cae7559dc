// Fails if a proof of the support page names no case, or several, of which any one would then prove its row.
import { allEvidence, isCaseOf } from '../../../../scripts/pages/support-claims.ts';
import { readCheckout } from '../../../harness/cache/sources.ts';
import { say } from '../../../harness/suite/case.ts';
import { readCatalog } from '../catalog.ts';
import { parts } from '../parts.ts';

const cases = (await readCatalog(parts, readCheckout())).map(({ part, name }) => ({ part: part.name, name }));
const problems = [...new Set(allEvidence)].flatMap((evidence) => {
  const { length } = cases.filter((one) => isCaseOf(evidence, one));
  return length === 1 ? [] : [`the proof "${evidence.join(': ')}" names ${length} cases`];
});

problems.forEach(say);
process.exitCode = problems.length > 0 ? 1 : 0;
