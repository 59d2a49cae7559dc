// Plays the life of a region: nodes come and go, readers, backups off site, a stop and an end.
import { onTestbed } from '../../harness/suite/on-testbed.ts';
import { placementCase } from './placement/region.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { endCases } from './ends/cases.ts';
import { firstRegion } from './init/first-region.ts';
import { journey } from './journey/cases.ts';
import { nodeCases } from './nodes/cases.ts';
import { newReleaseCase } from './nodes/new-release.ts';
import { pageDuringFailover } from './status-page.ts';
import { roleCases } from './roles/cases.ts';
import { offSiteCase } from './off-site/case.ts';

await runSuite({
  cases: [
    journey,
    firstRegion,
    ...nodeCases,
    newReleaseCase,
    ...roleCases,
    placementCase,
    pageDuringFailover,
    offSiteCase,
    ...endCases,
  ],
  play: onTestbed({ name: 'test-sync', mode: 'sync' }),
});
