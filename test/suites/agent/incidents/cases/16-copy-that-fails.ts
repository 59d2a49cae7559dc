// A copy that can never end: pg_basebackup meets a file on the primary that it cannot read.
import { expect, waitUntil } from '../../../../harness/waiting.ts';
import type { TestbedCase } from '../case.ts';

const data = '/var/lib/postgresql/15/main';
const unreadable = `${data}/base/root-only`;

export const cases: readonly TestbedCase[] = [
  {
    number: 16,
    kind: 8,
    setup: 'testbed',
    title: 'a base backup that fails in the same way is not started a third time without an administrator',
    play: async ({ region }) => {
      const { primary, standby } = region;
      const copies = async (): Promise<number> =>
        (await region.agentLines(standby)).filter((line) => line.includes('ERROR: [REJOIN_FAILED] take base backup'))
          .length;
      const reason = async (): Promise<string> =>
        /COPY_FAILS[^"]*/.exec(await region.sh(primary, 'cibadmin --query --xpath //status || true'))?.[0] ?? '';
      const before = await copies();
      await region.sh(primary, `touch ${unreadable}; chmod 600 ${unreadable}; chown root: ${unreadable}`);
      await region.sh(primary, 'pcs resource update postgresql rejoin=rewind,clone --wait=120');
      await region.untilStreaming(120);
      // Nothing but a copy makes a standby of this node again.
      await region.cfha(standby, 'standby', standby, '--yes');
      await region.sh(standby, `find ${data} -mindepth 1 -delete`);
      await region.sh(primary, `pcs node unstandby ${standby}`);
      // A cleanup before Pacemaker has recorded the failure would leave that failure, and no further start.
      const hasFailed = async (): Promise<boolean> =>
        (
          await region.sh(primary, `cibadmin --query --xpath "//lrm_rsc_op[@id='postgresql_last_failure_0']" || true`)
        ).includes('exit-reason');
      for (let copy = before + 1; (await reason()) === '' && copy <= before + 4; copy++) {
        await waitUntil(
          'a base backup has failed, or is refused',
          async () => ((await copies()) >= copy && (await hasFailed())) || (await reason()) !== '',
          60,
        );
        await region.sh(primary, 'crm_resource --cleanup --resource postgresql || true');
      }
      await waitUntil('the agent reports that copies fail', async () => (await reason()) !== '', 60);
      const failed = (await copies()) - before;
      const refusals = async (): Promise<number> =>
        (await region.agentLines(standby)).filter((line) => line.includes('[COPY_FAILS]')).length;
      for (let tries = 0; tries < 3; tries++) {
        const earlier = await refusals();
        await region.sh(primary, 'crm_resource --cleanup --resource postgresql || true');
        await waitUntil('the next start refuses too', async () => (await refusals()) > earlier, 60);
      }
      expect((await copies()) - before === failed, `a further copy was started: ${(await copies()) - before}`);
      const words = await waitUntil(
        'Pacemaker has recorded the refusal',
        async () => (await reason()) || undefined,
        60,
      );
      // An exit reason has 127 bytes. The log has the whole message.
      const logged = (await region.agentLines(standby)).filter((line) => line.includes('[COPY_FAILS]'));
      expect(
        logged.some((line) => line.includes('root-only')),
        `the message does not name the file: ${logged.join('\n')}`,
      );
      expect(words.includes('2 base backups failed'), `not after two copies: ${words}`);
      await region.sh(primary, `rm ${unreadable}`);
      const again = await region.cfha(standby, 'rejoin', standby, '--clone', '--accept-loss', '--yes');
      expect(again.code === 0, again.text);
      await region.untilStreaming(120);
      return `After ${failed} copies it ends with COPY_FAILS and the file's name; repaired, cfha rejoin --clone brings the standby back.`;
    },
  },
];
