// Collects the planner's statistics of all databases. Neither a dump nor pg_upgrade transfers the statistics.
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import { listDatabases, privateServerSchema, toPrivateClient, trySql } from './clients.ts';
import { describeFailure } from './programs.ts';
import { remarksSchema, type Remark } from './remarks.ts';

/**
 * The service user's call. ANALYZE fails on an index whose function fails. The data are complete without statistics, so
 * that is only reported.
 */
export const analyzeCall = defineNodeCall({
  name: 'analyze-copy',
  request: privateServerSchema,
  answer: remarksSchema,
  run: async (server) => {
    const client = toPrivateClient(server);
    const remarks: Remark[] = [];
    for (const database of await listDatabases(client)) {
      const result = await trySql(client, database, 'ANALYZE');
      if (result.code !== 0)
        remarks.push({ kind: 'lost statistics', name: `${database} (${describeFailure(result)})` });
    }
    return remarks;
  },
});
