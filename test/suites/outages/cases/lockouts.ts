// Servers that refuse the agent's login while they serve their clients.
import { untilPrimary } from '../../../harness/region/kinds/jobs.ts';
import { expectBootstrap, untilHealthy, type Stage } from '../../../harness/region/stage.ts';
import { shell } from '../../../harness/region/words.ts';
import { whileUndisturbed, whileWriting } from '../../../harness/region/writing.ts';
import type { RegionCase } from '../../../harness/suite/on-testbed.ts';
import { expect, untilFits } from '../../../harness/waiting.ts';

const setLocalMethod = (stage: Stage, node: string, method: string) =>
  shell(
    stage,
    node,
    `cd ${stage.paths.data}; sed -i -E 's/^(local all postgres) [^ ]+/\\1 ${method}/' pg_hba.conf; kill -HUP "$(head -n 1 postmaster.pid)"`,
  );

/** Waits until the status on every node names the cause on `locked`, and returns the last status. */
async function untilNamed(stage: Stage, locked: string, cause: string): Promise<string> {
  const line = new RegExp(`${locked} cannot .*cannot log in \\(${cause}\\).*AGENT_LOCKED_OUT`);
  let status = '';
  for (const node of stage.nodes) {
    const read = async () => (await stage.on(node, ['cfha', 'status'])).stdout;
    status = await untilFits(`the status on ${node} names ${cause}`, read, (text) => line.test(text));
    expect(!/Failover works: +yes/.test(status), status);
  }
  stage.say(status);
  return status;
}

async function lockOutOfAll(stage: Stage): Promise<void> {
  for (const node of stage.nodes) await setLocalMethod(stage, node, 'scram-sha-256');
  for (const node of stage.nodes)
    expect(/To do: +cfha apply/.test(await untilNamed(stage, node, 'pg_hba.conf')), 'the advice is another');
  await stage.must(stage.nodes[0], ['crm_resource', '--refresh', '--resource=postgresql']);
  await stage.must(stage.nodes[0], ['crm_resource', '--wait']);
  await expectBootstrap(stage, 0);
}

async function removeSockets(stage: Stage): Promise<void> {
  const primary = await untilPrimary(stage);
  for (const node of [stage.otherThan(primary), primary]) {
    await stage.must(node, ['rm', '-r', '/run/postgresql']);
    expect((await untilNamed(stage, node, 'socket')).includes(`cfha restart ${node}`), 'the advice is another');
    await stage.must(node, ['cfha', 'restart', node, '--yes']);
  }
  expect((await untilHealthy(stage, 120)).promoted.join() === primary, 'the primary has moved');
}

async function loseStandby(stage: Stage): Promise<void> {
  const primary = await untilPrimary(stage);
  await setLocalMethod(stage, primary, 'reject');
  await untilNamed(stage, primary, 'pg_hba.conf');
  await stage.must(primary, ['cfha', 'standby', stage.otherThan(primary), '--yes']);
  const { acknowledged } = await untilFits(
    'a commit',
    () => stage.client(2).report,
    (report) => report.acknowledged > 0,
  );
  stage.say(`     ${acknowledged} commits without the standby`);
  await setLocalMethod(stage, primary, 'peer');
  await stage.must(primary, ['cfha', 'unstandby', stage.otherThan(primary), '--yes']);
}

const common = { level: 'full', ends: 'as it began' } as const;

export const lockoutCases: readonly RegionCase[] = [
  {
    ...common,
    name: 'lockout: pg_hba.conf asks both agents for a password, and no server stops',
    play: (stage) => whileUndisturbed(stage, 'pg_hba.conf', () => lockOutOfAll(stage)),
  },
  {
    ...common,
    name: 'lockout: the directory of the socket is removed, and cfha restart brings it back',
    play: async (stage) => {
      await whileWriting(stage, 'sockets', () => removeSockets(stage));
    },
  },
  {
    ...common,
    name: 'lockout: commits do not wait for a synchronous standby that has stopped',
    labels: ['data-safety'],
    play: async (stage) => {
      await whileWriting(stage, 'the standby stops', () => loseStandby(stage));
    },
  },
];
