// A job that logs in as a superuser leaks connections on the standby.
import { leave, monitor, transition } from '../../../../harness/agent/scenario.ts';
import { expect } from '../../../../harness/waiting.ts';
import type { ServersCase } from '../case.ts';
import { takeAllConnections } from '../../../../harness/agent/servers.ts';

export const cases: readonly ServersCase[] = [
  {
    number: 60,
    kind: 2,
    setup: 'servers',
    title: 'the standby has no free connection when the primary is lost',
    play: async ({ cluster }) => {
      const pair = await cluster({});
      await pair.replicates();
      const pid = pair.postmaster('n2');
      await takeAllConnections(pair.side, 'n2');
      await pair.must(0, monitor('n2'));
      expect(pair.attribute('n2', 'obstacle')?.startsWith('FULL') === true, 'sessions have ended beside a primary');
      await pair.must(0, leave('n1'), ...transition('promote', 'n2'));
      await pair.must(8, monitor('n2'));
      expect(pair.postmaster('n2') === pid, 'n2 was restarted');
      return 'The promotion ends the sessions of the clients, and succeeds.';
    },
  },
];
