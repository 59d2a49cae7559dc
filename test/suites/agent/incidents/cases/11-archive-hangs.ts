// A restore_command that hangs holds up no promotion; and a promotion that fails leaves the region electable.
import { waitForNextPromotion } from '../../../../harness/region/until.ts';
import { clientText } from '../../../../harness/testbed/client-process.ts';
import { expect } from '../../../../harness/waiting.ts';
import type { TestbedCase } from '../case.ts';

/** Asynchronous: what was acknowledged in the moment of the plug may not have been sent. */
const mayLose = 3;

/** pg_ctl still does everything except a promotion. */
const unableToPromote = `cd /usr/lib/postgresql/15/bin; mv pg_ctl pg_ctl.real; cat >pg_ctl <<'END'
#!/bin/sh
case " $* " in *" promote "*) echo "no promotion here" >&2; exit 1 ;; esac
exec /usr/lib/postgresql/15/bin/pg_ctl.real "$@"
END
chmod 755 pg_ctl`;

export const cases: readonly TestbedCase[] = [
  {
    number: 11,
    kind: 4,
    setup: 'testbed',
    title: 'restore_command hangs on the standby when the primary’s plug is pulled: the standby is promoted',
    play: async ({ region }) => {
      const { stage } = region;
      const { primary, standby } = await region.configure('restore_command=test -e /tmp/hang && sleep 120; exit 1');
      const report = await region.whileWriting(async () => {
        await region.sh(standby, 'touch /tmp/hang');
        await stage.testbed.power('off', primary);
        await region.untilPrimary(standby, 90);
      });
      await region.untilStreaming(240);
      expect(report.missing <= mayLose, `acknowledged rows are lost: ${clientText(report)}`);
      return `${standby} is promoted, and ${primary} follows it: ${clientText(report)}.`;
    },
  },
  {
    number: 11,
    kind: 9,
    setup: 'testbed',
    title: 'a promotion that cannot succeed leaves the region electable: the former primary comes back and is promoted',
    play: async ({ region }) => {
      const { stage, primary, standby } = region;
      const report = await region.whileWriting(async () => {
        await region.sh(standby, unableToPromote);
        await waitForNextPromotion(stage, () => stage.testbed.power('off', primary), 300);
        await region.untilPrimary(primary, 30);
      });
      await region.untilStreaming(180);
      expect(report.missing === 0, `acknowledged rows are lost: ${clientText(report)}`);
      return `${primary} comes back and is promoted again, ${standby} follows: ${clientText(report)}.`;
    },
  },
];
