// Changes of postgres.settings on a running region: each is in force on all nodes, and the primary stays the primary.
import { primaryOf } from '../../harness/region/seen.ts';
import { expectBootstrap, untilHealthy, withRegionFile, type Stage } from '../../harness/region/stage.ts';
import type { RegionCase } from '../../harness/suite/on-testbed.ts';
import { expect } from '../../harness/waiting.ts';

const dataFolder = '/var/lib/postgresql/15/main';

type Change = Readonly<{ name: string; value: string; needsRestart?: true }>;

const reload = (name: string, value: string): Change => ({ name, value });
const restart = (name: string, value: string): Change => ({ name, value, needsRestart: true });

/** A standby must not have less than its primary: raised on the standby first, lowered on the primary first. */
const ordered: readonly Change[] = [
  restart('max_connections', '150'),
  restart('max_connections', '60'),
  restart('max_worker_processes', '12'),
];

const coreChanges: readonly Change[] = [reload('work_mem', '8MB'), ...ordered.slice(0, 2)];

/** The values are written as PostgreSQL 15 prints them. Each list is played on a region of its own. */
const allChanges: readonly (readonly Change[])[] = [
  [
    reload('work_mem', '8MB'),
    reload('maintenance_work_mem', '128MB'),
    reload('effective_cache_size', '1GB'),
    reload('random_page_cost', '1.1'),
    reload('log_min_duration_statement', '500ms'),
    reload('log_lock_waits', 'on'),
    reload('checkpoint_timeout', '10min'),
    reload('max_wal_size', '2GB'),
    reload('deadlock_timeout', '2s'),
    ...ordered,
    restart('max_worker_processes', '8'),
    reload('autovacuum_naptime', '30s'),
    reload('default_statistics_target', '200'),
  ],
  [
    reload('log_temp_files', '0'),
    reload('checkpoint_completion_target', '0.8'),
    reload('wal_compression', 'pglz'),
    restart('shared_buffers', '160MB'),
    restart('wal_buffers', '8MB'),
    restart('track_activity_query_size', '2kB'),
    restart('max_locks_per_transaction', '128'),
    restart('max_prepared_transactions', '5'),
    restart('huge_pages', 'off'),
    reload('idle_in_transaction_session_timeout', '10min'),
    reload('temp_file_limit', '1GB'),
    reload('work_mem', '16MB'),
    reload('bgwriter_delay', '100ms'),
    reload('log_autovacuum_min_duration', '1s'),
    reload('log_checkpoints', 'off'),
  ],
];

/** Returns the stage whose region file has these settings. */
function withSettings(stage: Stage, settings: Readonly<Record<string, string>>): Stage {
  const more = `\npostgres:\n  settings: ${JSON.stringify(settings)}\n`;
  return withRegionFile(stage, 'settings.yaml', stage.region.text.replace('\npostgres:\n', more));
}

async function isInForce(stage: Stage, { name, value }: Change): Promise<void> {
  const psql = `psql -XAtqd postgres -c "SELECT pg_size_bytes(current_setting('${name}')) = pg_size_bytes('${value}')" 2>/dev/null || psql -XAtqd postgres -c "SELECT current_setting('${name}') = '${value}'"`;
  for (const node of stage.nodes) {
    const found = await stage.must(node, ['env', '-C', '/', 'runuser', '-u', 'postgres', '--', 'sh', '-c', psql]);
    expect(found.trim() === 't', `${node}: ${name} is not ${value}`);
  }
}

async function change(stage: Stage, changes: readonly Change[]): Promise<void> {
  const primary = primaryOf(await untilHealthy(stage, 60));
  const client = stage.client(1800);
  const settings: Record<string, string> = {};
  try {
    for (const one of changes) {
      settings[one.name] = one.value;
      const region = withSettings(stage, settings);
      const waiting = await expectBootstrap(region, one.needsRestart ? 3 : 0);
      expect(one.needsRestart !== true || waiting.includes(`${one.name} is `), `${one.name}: no restart is reported`);
      if (one.needsRestart) await expectBootstrap(region, 0, '--restart');
      await isInForce(stage, one);
      expect(primaryOf(await untilHealthy(stage, 60)) === primary, `${one.name}: the primary has changed`);
      stage.say(`${one.name} = ${one.value}${one.needsRestart ? ', by restarts' : ''}`);
    }
  } finally {
    const { acknowledged, missing, longestGap } = await client.stop();
    stage.say(
      `client: ${String(acknowledged)} rows acknowledged, ${String(missing)} missing; longest gap ${longestGap.toFixed(1)} s`,
    );
    expect(missing === 0, `${String(missing)} acknowledged rows are missing`);
  }
}

/**
 * A parameter of the agent comes into the cluster with its key, and leaves it with the key, each time by a restart
 * only.
 */
async function parameterGoes(stage: Stage): Promise<void> {
  const text = stage.region.text.replace('parameters: {}', 'parameters: { stop_escalate: 30 }');
  expect(text !== stage.region.text, 'the region file has no agent.parameters');
  const readParameter = async () => {
    const query = ['crm_resource', '--resource=postgresql', '--get-parameter=stop_escalate'];
    return (await stage.on(stage.nodes[0], query)).stdout.trim();
  };
  await expectBootstrap(withRegionFile(stage, 'parameter.yaml', text), 0, '--restart');
  expect((await readParameter()) === '30', 'the parameter is not in the cluster');
  const refused = await stage.bootstrap();
  const named = refused.stderr.includes('stop_escalate is 30, and the region file does not set it');
  expect(refused.code === 2 && named, `not refused without --restart:\n${refused.stdout}${refused.stderr}`);
  await expectBootstrap(stage, 0, '--restart');
  expect((await readParameter()) === '', 'the parameter is still in the cluster');
  await expectBootstrap(stage, 0, '--check');
}

/** An administrator lengthens a timeout with pcs, and changes two settings on each node. */
async function changesByHand(stage: Stage): Promise<void> {
  const [first] = stage.nodes;
  await stage.must(first, ['pcs', 'resource', 'update', 'postgresql', 'op', 'start', 'timeout=600s']);
  const edit = `echo 'Work_Mem=9MB' >>${dataFolder}/postgresql.conf; psql -XAtq -c 'ALTER SYSTEM SET jit = off' -c 'SELECT pg_reload_conf()'`;
  for (const node of stage.nodes)
    await stage.must(node, ['env', '-C', '/', 'runuser', '-u', 'postgres', '--', 'sh', '-ec', edit]);
  const printed = await expectBootstrap(stage, 0);
  for (const part of ['TIMEOUT_LONGER', 'work_mem (line', 'jit (line'])
    expect(printed.includes(part), `not reported: ${part}`);
  await isInForce(stage, reload('work_mem', '9MB'));
  await expectBootstrap(stage, 0, '--remove-foreign');
  await isInForce(stage, reload('work_mem', '4MB'));
  await isInForce(stage, reload('jit', 'on'));
  await stage.must(first, ['grep', '-x', 'Work_Mem=9MB', `${dataFolder}/postgresql.conf.before-cfha`]);
  await stage.must(first, ['cibadmin', '--query', '--xpath', "//op[@name='start'][@timeout='600s']"]);
}

export const settingsCases: readonly RegionCase[] = [
  {
    name: 'a longer timeout and settings of an administrator stay and are reported; --remove-foreign removes the settings',
    level: 'full',
    play: changesByHand,
  },
  {
    name: 'a setting changes by a reload, a limit is raised and lowered by restarts: the primary stays the primary',
    level: 'release',
    play: (stage) => change(stage, coreChanges),
  },
  {
    name: 'a parameter of the agent leaves the cluster with its key in the region file',
    level: 'full',
    play: parameterGoes,
  },
  ...allChanges.map((changes, i): RegionCase => {
    const restarts = changes.filter((one) => one.needsRestart).length;
    return {
      name: `changes of settings, part ${String(i + 1)}: ${String(changes.length)}, ${String(restarts)} of them by restarts, one after the other`,
      level: 'full',
      play: (stage) => change(stage, changes),
    };
  }),
];
