// cfha with real servers, and with tables and migrations in the shapes of ManageIQ.
import { makeWorld, stopWorld } from '../../harness/feed/servers.ts';
import { onServers } from '../../harness/suite/on-servers.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { connectionCases } from './appliance/connection.ts';
import { presetCases } from './appliance/preset.ts';
import { sourceCases } from './appliance/sources.ts';
import { desiredStateCases } from './desired-state.ts';
import { migrationCases } from './migrations.ts';
import { hiddenGapCases } from './states/hidden-gaps.ts';
import { namesakeCases } from './states/namesakes.ts';
import { remedyCases } from './states/remedies.ts';
import { upgradeCases } from './states/upgrades.ts';
import { hierarchyCases } from './shapes/hierarchies.ts';
import { keyCases } from './shapes/keys.ts';
import { propertyCases } from './shapes/property.ts';

await runSuite({
  cases: [
    ...migrationCases,
    ...desiredStateCases,
    ...connectionCases,
    ...presetCases,
    ...sourceCases,
    ...hierarchyCases,
    ...keyCases,
    ...propertyCases,
    ...remedyCases,
    ...hiddenGapCases,
    ...namesakeCases,
    ...upgradeCases,
  ],
  play: onServers({ prefix: '/var/tmp/cfq-', jobs: 2, open: makeWorld, close: stopWorld }),
});
