// The status from the administrator's host, when the nodes are slow.
import { expect } from '../../../harness/waiting.ts';
import type { TeamCase } from './team.ts';

/** The login works at once, and the status waits. */
const slowLogin = 'case $BASH_EXECUTION_STRING in *status*) sleep 25 ;; esac\n';

export const statusCases: readonly TeamCase[] = [
  {
    name: 'status: slow nodes are called slow, and --timeout waits for them',
    level: 'full',
    play: async ({ stage, bob }) => {
      for (const node of stage.nodes) await stage.must(node, ['tee', '/root/.bashrc'], { input: slowLogin });
      const impatient = await bob.expectExit(1, 'status region.yaml --timeout 20');
      expect(/still waiting for db1[^]*db1, db2: slow: /.test(impatient), 'the nodes are not called slow');
      const { stdout } = await bob.cfha('status region.yaml --timeout 5min');
      expect(/^Writable: /m.test(stdout), 'the longer wait has brought no status');
    },
  },
];
