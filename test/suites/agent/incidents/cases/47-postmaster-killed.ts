// A postmaster that was killed: what runs is judged by processes, never by what the control file has left.
import { family, kill, readProc } from '../../../../harness/agent/call.ts';
import type { Cluster } from '../../../../harness/agent/cluster.ts';
import { act, configure, monitor, transition, vip } from '../../../../harness/agent/scenario.ts';
import { ask } from '../../../../harness/agent/servers.ts';
import { expect, waitUntil } from '../../../../harness/waiting.ts';
import type { ServersCase } from '../case.ts';

const settings = [
  'logging_collector = on',
  'archive_mode = always',
  `archive_command = 'trap "" TERM QUIT; sleep 601'`,
];

/** Each statement keeps a process from noticing the end of its postmaster. */
const statements = [
  'do $$ begin loop end loop; end $$',
  `copy (select 1) to program 'cd /; trap "" TERM QUIT; sleep 602'`,
];

/**
 * Kills the postmaster of a busy server, whose other children a signal has stopped. Returns the processes that it had.
 */
async function killBusyPostmaster(pair: Cluster, node: string): Promise<readonly number[]> {
  const postmaster = pair.postmaster(node);
  expect(postmaster !== undefined, `${node} does not run`);
  for (const statement of statements) void ask(pair.side, node, statement);
  const runs = (pattern: RegExp) => family(postmaster).some((pid) => pattern.test(readProc(pid, 'cmdline')));
  const patterns = [/ DO\b/, /^sleep.601/, /^sleep.602/];
  await waitUntil(`${node} is busy`, () => Promise.resolve(patterns.every(runs)), 120);
  const all = family(postmaster);
  for (const pid of all.filter((one) =>
    /: (walsender|walreceiver|startup|checkpointer)/.test(readProc(one, 'cmdline')),
  ))
    process.kill(pid, 'SIGSTOP');
  kill(postmaster);
  return all;
}

async function expectEnded(pair: Cluster, node: string, pids: readonly number[]): Promise<void> {
  const haveEnded = () => Promise.resolve(pids.every((pid) => readProc(pid, 'cmdline') === ''));
  await waitUntil(`the processes of ${node} have ended`, haveEnded, 20);
  expect(!pair.printed(node).includes('STOP_ESCALATED'), `the agent has waited for a shutdown of ${node}`);
}

export const cases: readonly ServersCase[] = [
  {
    number: 47,
    kind: 8,
    setup: 'servers',
    title:
      'the postmaster of the primary is killed: its monitor reports it as not running, and the standby is promoted',
    play: async ({ cluster }) => {
      const pair = await cluster({ mode: 'async' });
      await pair.replicates();
      const pid = pair.postmaster('n1');
      expect(pid !== undefined, 'the primary does not run');
      kill(pid);
      await pair.must(7, monitor('n1'));
      await pair.must(0, ...transition('demote', 'n1'), act('stop', 'n1'), ...transition('promote', 'n2'), vip('n2'));
      await pair.must(8, monitor('n2'));
      expect((await pair.look('n2')).inRecovery === false, 'n2 is no primary');
      return 'The monitor returns 7, demote and stop return 0, and the standby is promoted.';
    },
  },
  {
    number: 47,
    kind: 8,
    setup: 'servers',
    title: 'a killed postmaster is a crashed server, whatever its children still do',
    play: async ({ cluster }) => {
      const pair = await cluster({ mode: 'async' });
      await pair.does(...['n1', 'n2'].flatMap((node) => settings.map((line) => configure(node, line))));
      await pair.replicates();
      await pair.ask('n1', 'create table filler ()');
      await pair.ask('n1', 'select pg_switch_wal()');

      const ofStandby = await killBusyPostmaster(pair, 'n2');
      await pair.must(0, act('start', 'n2'));
      await expectEnded(pair, 'n2', ofStandby);
      await pair.must(8, monitor('n1'));

      const ofPrimary = await killBusyPostmaster(pair, 'n1');
      await pair.must(7, monitor('n1'));
      await pair.must(0, act('demote', 'n1'));
      await expectEnded(pair, 'n1', ofPrimary);
      await pair.must(0, act('stop', 'n1'), ...transition('promote', 'n2'), vip('n2'));
      await pair.must(8, monitor('n2'));
      return 'A start of the standby and a demotion of the primary kill all that is left, and wait for none of it.';
    },
  },
];
