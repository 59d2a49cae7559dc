// What the tests do on the NFS client: bootstrap's goal for the mount, the agent's actions, and archiving.
import { buildArchiveMountedGoals } from '../../../bootstrap/storage/goals.ts';
import { waitForSuccess } from '../../harness/machines/waits.ts';
import type { Stage } from '../../harness/region/stage.ts';
import { shell, sql } from '../../harness/region/words.ts';
import { addressOf } from '../../harness/testbed/layout.ts';
import { expect } from '../../harness/waiting.ts';
import { aContext, aFile, aSpec } from '../../unit/bootstrap/pretend-hosts.ts';
import { inspectGoals, reachGoals, type NodeGoals } from './goals.ts';
import { archive, client, exported, filer, serverLog } from './machines.ts';

export const asPostgres = 'cd /; runuser -u postgres --';

const mount = { from: `${addressOf(filer)}:${exported}` };
export const context = aContext(aSpec({ postgres: { ...aFile.postgres, archive: { directory: archive, mount } } }));

const archiveGoals: NodeGoals = { node: client, context, goals: buildArchiveMountedGoals(context) };

export const inspectMount = (stage: Stage) => inspectGoals(stage, archiveGoals);
export const reachMountGoal = (stage: Stage) => reachGoals(stage, archiveGoals);

/**
 * Runs an action of the agent with a timeout of 120 s, and returns its log. The action is a service, so that PostgreSQL
 * is confined as under Pacemaker.
 */
export async function runAgent(stage: Stage, action: string, more: object = {}): Promise<string> {
  const { programs, data, home } = stage.paths;
  const parameters = {
    pgctl: `${programs}/pg_ctl`,
    psql: `${programs}/psql`,
    pgdata: data,
    tmpdir: `${home}/tmp`,
    logfile: serverLog,
    CRM_meta_timeout: 120_000,
    ...more,
  };
  const variables = Object.entries(parameters).map(([name, value]) => `--setenv=OCF_RESKEY_${name}=${String(value)}`);
  const service = ['systemd-run', '--wait', '--quiet', '--collect', '--property=KillMode=process', ...variables];
  const agent = `exec -a cfpgsql /usr/sbin/cfha ${action} >/run/agent.log 2>&1`;
  const { code } = await stage.on(client, [
    ...service,
    '--setenv=OCF_RESOURCE_INSTANCE=postgresql',
    'bash',
    '-c',
    agent,
  ]);
  const log = await stage.must(client, ['cat', '/run/agent.log']);
  expect(code === 0, `${action}: exit code ${code}\n${log}`);
  return log;
}

/** Completes a WAL segment, and returns its name. */
export async function switchWal(stage: Stage): Promise<string> {
  await sql(stage, client, 'select pg_current_xact_id()');
  return (await sql(stage, client, 'select pg_walfile_name(pg_switch_wal())')).trim();
}

/**
 * Returns the name of a new segment. Fails unless that segment reaches the filer, and `cfha wal restore` returns the
 * same bytes.
 */
export async function expectArchiving(stage: Stage): Promise<string> {
  const segment = await switchWal(stage);
  await waitForSuccess(stage, filer, `test -e ${exported}/${segment}`);
  const restored = await shell(stage, client, `${asPostgres} cfha wal restore ${segment} /tmp/wal; md5sum </tmp/wal`);
  expect(restored === (await shell(stage, filer, `md5sum <${exported}/${segment}`)), `${segment} differs`);
  return segment;
}

/** Waits until the server's log explains why a segment is not archived. `words` is an extended regular expression. */
export async function expectArchiveError(stage: Stage, words: string): Promise<void> {
  await shell(stage, client, `${asPostgres} truncate --size=0 ${serverLog}`);
  await switchWal(stage);
  await waitForSuccess(stage, client, `grep -aqE 'cfha wal.*(${words})' ${serverLog}`);
}

/** Mounts the archive with the options of /etc/fstab, changed by a script of sed. */
export async function remount(stage: Stage, change: string): Promise<void> {
  const options = `$(findmnt --fstab -n -o OPTIONS ${archive} | sed '${change}')`;
  const source = `$(findmnt --fstab -n -o SOURCE ${archive})`;
  await shell(stage, client, `umount -l ${archive}; mount -t nfs -o "${options}" "${source}" ${archive}`);
}
