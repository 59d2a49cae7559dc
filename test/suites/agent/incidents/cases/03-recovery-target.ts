// A recovery target is left in postgresql.auto.conf of a standby: it would end recovery and be promoted by itself.
import { clientText } from '../../../../harness/testbed/client-process.ts';
import { expect, waitUntil } from '../../../../harness/waiting.ts';
import type { TestbedCase } from '../case.ts';
import { expectServed, expectUntouched, longestSteadyGap, type Region } from '../region.ts';

const file = '/var/lib/postgresql/15/main/postgresql.auto.conf';

/**
 * The last transactions of the standby are of before the target; those of after it would promote the standby. Returns
 * the target.
 */
async function leaveTarget({ sh }: Region, node: string, seconds: number): Promise<string> {
  const at = (await sh(node, `date -u -d '${seconds} seconds' '+%F %T+00'`)).trim();
  await sh(node, `printf "recovery_target_time = '%s'\\nrecovery_target_action = 'promote'\\n" "${at}" >>${file}`);
  return at;
}

const left = (seconds: number, when: string): TestbedCase => ({
  number: 3,
  kind: 2,
  setup: 'testbed',
  title: `recovery_target_time ${when} is left in postgresql.auto.conf: the standby streams on beyond it`,
  play: async ({ region }) => {
    const { primary, standby } = region;
    const report = await region.whileWriting(async () => {
      await region.cfha(primary, 'standby', standby, '--yes');
      const target = await leaveTarget(region, standby, seconds);
      const { code, text } = await region.cfha(primary, 'unstandby', standby, '--yes');
      expect(code === 0, `cfha unstandby: exit code ${code}\n${text}`);
      const beyond = `select pg_is_in_recovery() and pg_last_xact_replay_timestamp() > '${target}'`;
      await waitUntil(
        `${standby} has replayed rows from after the target`,
        async () => (await region.sql(standby, beyond)) === 't',
        Math.max(0, seconds) + 60,
      );
      await region.untilReceives(standby, 5);
      await region.untilStreaming(30);
    });
    expectServed(report, longestSteadyGap);
    expectUntouched(region, primary);
    return `${standby} streams on beyond the target: ${clientText(report)}.`;
  },
});

export const cases: readonly TestbedCase[] = [left(45, 'in the future'), left(-3600, 'in the past')];
