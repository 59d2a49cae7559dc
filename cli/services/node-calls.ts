// All node calls, by name. Only the module of the requested call is loaded.
import type { AnyNodeCall, CallLoaders } from '../../lib/host/node-calls/node-end.ts';

export const nodeCalls: CallLoaders = new Map<string, () => Promise<AnyNodeCall>>([
  ['file-system', async () => (await import('../../node/facts/file-system.ts')).fileSystemCall],
  ['debian-clusters', async () => (await import('../../node/facts/starters.ts')).debianClustersCall],
  ['layout', async () => (await import('../../node/data/layout.ts')).layoutCall],
  ['test-files', async () => (await import('../../lib/host/system-files/reader-test.ts')).testFilesCall],
]);
