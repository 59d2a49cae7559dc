// What cfha status and cfha check read from real servers, with the query that they share with the endpoint.
import assert from 'node:assert/strict';
import { createSpawnExec } from '../../../lib/host/processes/spawn.ts';
import { readHealthState, type HealthState } from '../../../lib/postgres/server/health-state.ts';
import { createMonitorContext } from '../../../status/collect/server/local-query.ts';
import { readOwnServer } from '../../../status/collect/server/own-server.ts';
import { primary, standbyOf, type Site } from '../../harness/health/site.ts';
import { port, sql, start, stop, type Instance } from '../../harness/postgres/instance.ts';
import type { Case } from '../../harness/suite/case.ts';
import { waitUntil } from '../../harness/waiting.ts';
import { aView } from '../../unit/operate/roles/pretend-view.ts';
import { readServerCatalog } from '../../../status/collect/fitness/catalog.ts';

function untilState({ data, folder }: Instance, fits: (state: HealthState) => boolean, role = '') {
  const view = aView({ parameters: { pgdata: data, socketdir: folder, monitor_user: role } });
  const read = async () => {
    const context = await createMonitorContext(view, createSpawnExec(), 'db1');
    assert.ok(context);
    const { local, ...more } = await readOwnServer({ ...context, deadline: Infinity });
    return local !== undefined && fits(local) && { ...local, ...more };
  };
  return waitUntil(String(fits), read, 120);
}

export const ownServer: Case<Site> = {
  name: 'own server: both lags, waiting commits, unused slots and the archive, also for a role that may not read files',
  level: 'full',
  play: async (site) => {
    const served = await primary(site);
    const [one, two] = [served.instance, (await standbyOf(site, served)).instance];
    await sql(two, 'select pg_wal_replay_pause()');
    await sql(one, 'create role watcher login in role pg_monitor; create table t as select generate_series(1, 9999)');
    await untilState(two, ({ missingBytes, lagBytes = 0 }) => missingBytes === 0 && lagBytes > 0);
    await untilState(one, ({ standbys: [sender] }) => sender?.missingBytes === 0 && (sender.lagBytes ?? 0) > 0);

    await stop(one, 'fast');
    await untilState(two, ({ missingBytes }) => missingBytes === undefined);
    await start(
      one,
      'wal_level = logical\narchive_mode = on\narchive_command = false\nsynchronous_standby_names = absent',
    );
    await sql(one, `select pg_create_logical_replication_slot('app', 'pgoutput'), pg_switch_wal()`);
    const commit = sql(one, 'insert into t values (0)').catch(String);
    const isBusy = ({ waiting, archive }: HealthState) =>
      waiting.count === 1 && waiting.seconds > 0 && (archive.waitingFiles ?? 0) > 0;
    const { certificateExpiry, drift, slots, archive, connections } = await untilState(one, isBusy);
    assert.deepEqual([certificateExpiry, drift, slots[0]?.isUnused, archive.isOn], [null, [], true, true]);
    assert.ok(connections.used >= 2 && connections.used < connections.max);
    const { replication } = await readServerCatalog({
      host: one.folder,
      port,
      user: 'postgres',
      database: 'postgres',
      as: site.rig.owner,
      timeoutMs: 60_000,
    });
    assert.equal(readHealthState(replication).slots[0]?.isUnused, true);
    const limited = await untilState(one, isBusy, 'watcher');
    assert.deepEqual([limited.certificateExpiry, limited.drift], [undefined, undefined]);
    await sql(one, `select pg_cancel_backend(pid) from pg_stat_activity where wait_event = 'SyncRep'`);
    assert.deepEqual(await commit, []);
    return [];
  },
};
