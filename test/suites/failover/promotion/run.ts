// What surrounds a change of the primary, with real servers.
import { makeWorld, stopWorld } from '../../../harness/backup/servers.ts';
import { onServers } from '../../../harness/suite/on-servers.ts';
import { runSuite } from '../../../harness/suite/suite.ts';
import { agentPromotionCases } from './agent-promotion.ts';
import { clientCases } from './clients.ts';
import { counterCases } from './counters.ts';
import { preparedCases } from './prepared.ts';
import { sitePromotionCases } from './site-promotion.ts';
import { slotFileCases } from './slot-files.ts';
import { pauseCase } from './summarizer-pause.ts';
import { transactionCase } from './transactions.ts';
import { unsentWalCases } from './unsent-wal.ts';
import { warmingCase } from './warming.ts';

await runSuite({
  cases: [
    transactionCase,
    ...counterCases,
    warmingCase,
    ...clientCases,
    ...agentPromotionCases,
    ...sitePromotionCases,
    pauseCase,
    ...preparedCases,
    ...unsentWalCases,
    ...slotFileCases,
  ],
  play: onServers({ prefix: '/var/tmp/cft-', jobs: 2, open: makeWorld, close: stopWorld }),
});
