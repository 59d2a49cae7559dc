// The calls and checks that the cases of cfha stop, start and remove share.
import type { Stage } from '../../../harness/region/stage.ts';
import { shell, sql } from '../../../harness/region/words.ts';
import { expect, waitUntil } from '../../../harness/waiting.ts';

/** Runs a command with the region file on the administrator's host, and returns its output. */
export async function cfha(stage: Stage, line: string, { code = 0, says = /./ } = {}): Promise<string> {
  const [command = '', ...options] = line.split(' ');
  const outcome = await stage.on('admin', [stage.cfha, command, stage.region.path, ...options]);
  const output = outcome.stdout + outcome.stderr;
  stage.say(`$ cfha ${line}\n${output.trimEnd()}`);
  expect(
    outcome.code === code && says.test(output),
    `expected exit code ${code} and ${says.source}, got ${outcome.code}`,
  );
  return output;
}

export const countFencings = ({ testbed }: Stage): number =>
  testbed.fenceLog().filter(({ operation }) => /Power|Reset/.test(operation)).length;

export async function powerOn(stage: Stage, node: string): Promise<void> {
  await stage.testbed.power('on', node);
  await waitUntil(
    `${node} answers over ssh`,
    async () => (await stage.on('admin', ['ssh', `root@${node}`, 'true'])).code === 0,
    300,
  );
}

const remainsScript = `systemctl list-units --plain --no-legend 'cfha-*' pacemaker.service corosync.service pcsd.service
find /etc /usr/sbin /usr/lib/ocf /var/lib/pacemaker/cib /var/lib/postgresql -name 'cfha' -o -name 'cfha-*' -o -name cfpgsql \\
  -o -name corosync.conf -o -name cib.xml -o -name '*.pgpass'`;

/** Checks a removed region, and that its database returns after a loss of power. */
export async function expectPlainServer(stage: Stage, primary: string): Promise<void> {
  for (const node of stage.nodes) {
    const remains = await shell(stage, node, remainsScript);
    expect(remains === '', `${node} still has:\n${remains}`);
  }
  const { programs, data } = stage.paths;
  for (const node of stage.nodes.filter((one) => one !== primary)) {
    await stage.must(node, ['test', '-e', `${data}/global/pg_control`]);
    const { code, stderr } = await stage.on(
      node,
      ['runuser', '-u', 'postgres', '--', `${programs}/postgres`, '-D', data],
      { timeoutMs: 60_000 },
    );
    expect(code !== 0 && stderr.includes('former standby'), `PostgreSQL can start on ${node}: ${stderr}`);
  }
  await stage.testbed.power('off', primary);
  await powerOn(stage, primary);
  await waitUntil(
    'PostgreSQL has started at boot',
    async () => (await stage.on(primary, ['pg_isready'])).code === 0,
    300,
  );
  const state = await sql(
    stage,
    primary,
    "select pg_is_in_recovery(), current_setting('archive_mode'), count(*) from pg_replication_slots",
  );
  expect(state.trim() === 'f|off|0', `recovery, archive_mode and slots: ${state}`);
}
