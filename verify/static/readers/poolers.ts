// Tests whether this node could pause the region's poolers. Changes nothing.
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { testPause } from '../../../lib/postgres/client/pooler-databases.ts';
import { readPoolers } from '../../../lib/postgres/client/pooler.ts';

/** `poolers.wait` is meant for open transactions, and would let a pooler that hangs delay all other checks. */
const answerSeconds = 5;

/** Returns undefined on a node without a list of poolers. */
export async function readPoolerObstacles(): Promise<string[] | undefined> {
  try {
    const poolers = readPoolers();
    if (poolers === undefined) return undefined;
    const { problems, held } = await testPause({ ...poolers, wait: answerSeconds });
    return [...problems, ...held.map((one) => `a pool in session mode has clients (${one})`)];
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    return [error.message];
  }
}
