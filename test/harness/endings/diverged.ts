// Endings in which the former primary has WAL that the new primary never received.
import type { Stage } from '../region/stage.ts';
import { waitForPrimary } from '../region/until.ts';
import { shell, sql } from '../region/words.ts';
import { expect, waitUntil } from '../waiting.ts';
import type { Ending, Pair } from './ending.ts';

/**
 * Acknowledged rows that the client writes while the standby receives nothing. Asynchronous replication may lose them.
 */
const unsentRows = 300;

/** The primary writes 1 MB of WAL that it does not send, and loses its power. */
async function diverge(stage: Stage, { primary, standby }: Pair): Promise<void> {
  await shell(stage, primary, "pkill -STOP -f 'postgres: .*[w]alsender'");
  await sql(stage, primary, "select pg_logical_emit_message(false, 'here only', repeat('x', 1000000))");
  await stage.testbed.power('off', primary);
  await waitForPrimary(stage, standby);
}

/** Returns the number of bytes in the refusal of cfha unlock. */
async function bytesToLose(stage: Stage, on: string, node: string): Promise<string> {
  const { code, stdout, stderr } = await stage.on(on, ['cfha', 'unlock', node, '--yes']);
  const [, bytes] = /--accept-loss (\d+)/.exec(`${stdout}${stderr}`) ?? [];
  expect(code === 2 && bytes !== undefined, `no refusal, or no bytes in it: exit code ${code}\n${stdout}${stderr}`);
  return bytes;
}

export const divergenceEndings: readonly Ending[] = [
  {
    name: 'the former primary has diverged',
    level: 'full',
    maxLostRows: unsentRows,
    seconds: 180,
    disrupt: diverge,
  },
  {
    name: 'the former primary has diverged, and rejoin=manual',
    level: 'release',
    covers: ['unlock --accept-loss'],
    recoversAlone: false,
    maxLostRows: unsentRows,
    parameters: { before: ['rejoin=manual'], after: ['rejoin=rewind'] },
    disrupt: async (stage, pair) => {
      await diverge(stage, pair);
      // Pacemaker truncates the exit reason before the code.
      const clusterStatus = async () => (await stage.on(pair.standby, ['crm_mon', '-1rf'])).stdout;
      const refused = async () => (await clusterStatus()).includes('bytes of WAL exist only on this node');
      await waitUntil('the start is refused because of the divergence', refused, 180).catch(async (error: unknown) => {
        throw new Error(`${String(error)}\n${await clusterStatus()}`);
      });
    },
    remedy: {
      says: 'cfha unlock NODE --accept-loss BYTES',
      act: async (stage, { primary, standby }) => {
        const bytes = await bytesToLose(stage, standby, primary);
        const wrong = await stage.on(standby, ['cfha', 'unlock', primary, '--accept-loss', `${bytes}1`, '--yes']);
        expect(wrong.code === 2, `a wrong number of bytes is accepted: exit code ${wrong.code}`);
        const said = await stage.must(standby, ['cfha', 'unlock', primary, '--accept-loss', bytes, '--yes']);
        expect(said.includes(`${primary} streams from ${standby}`), `no message that it streams:\n${said}`);
      },
    },
  },
];
