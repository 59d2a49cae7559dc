// Clients with the default settings of their drivers: none hangs after a failover, and none meets a read-only server.
import { onTestbed } from '../../../harness/suite/on-testbed.ts';
import { runSuite } from '../../../harness/suite/suite.ts';
import { namespaceCases } from './namespaces.ts';
import { regionCases } from './region.ts';

await runSuite({ cases: [...namespaceCases, ...regionCases], play: onTestbed({ name: 'stock-clients', nodes: 3 }) });
