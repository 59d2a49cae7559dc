// What the cases of this suite share.
import { primaryOf } from '../../harness/region/seen.ts';
import type { Stage } from '../../harness/region/stage.ts';
import { bin } from '../../harness/region/words.ts';
import { vipAddress } from '../../harness/testbed/layout.ts';
import { waitUntil } from '../../harness/waiting.ts';

export async function findRoles(stage: Stage): Promise<Readonly<{ primary: string; standby: string }>> {
  const findPrimary = async () => {
    const seen = await stage.look();
    return seen && primaryOf(seen);
  };
  const primary = await waitUntil('a primary', findPrimary, 120);
  return { primary, standby: stage.otherThan(primary) };
}

/** psql as the application, on the administrator's host. */
export function applicationArgv({ region }: Stage, place = `host=${vipAddress}`): readonly string[] {
  const script = 'PGPASSWORD=$(cat "$0") exec "$@"';
  const conninfo = `${place} user=cloudforms dbname=vmdb_production connect_timeout=2`;
  return ['sh', '-c', script, region.passwords.cloudforms.file, `${bin}/psql`, '-XAt', conninfo];
}

export async function untilWrites(stage: Stage, seconds: number, place?: string): Promise<void> {
  const write = 'create table if not exists probe (n int); insert into probe values (1)';
  const argv = ['timeout', '4', ...applicationArgv(stage, place), '-c', write];
  await waitUntil('a client writes', async () => (await stage.on('admin', argv)).code === 0, seconds);
}

/** After this, a fencing switches the machine on again, but it does not join the cluster. */
export const keepAway = (stage: Stage, node: string) =>
  stage.must(node, ['sh', '-c', 'systemctl disable --quiet corosync pacemaker; sync']);

/** Gives the node power if no fencing has, and lets it join. */
export async function letReturn(stage: Stage, node: string): Promise<void> {
  if (!stage.testbed.isOn(node)) await stage.testbed.power('on', node);
  const join = ['systemctl', 'enable', '--quiet', '--now', 'corosync', 'pacemaker'];
  const hasJoined = () =>
    stage.on(node, join).then(
      ({ code }) => code === 0,
      () => false,
    );
  await waitUntil(`${node} starts its cluster`, hasJoined, 120);
}
