// Which role cfha gives the local server in maintenance mode, where the roles in the CIB may be outdated.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { createSpawnExec } from '../../../lib/host/processes/spawn.ts';
import { createMonitorContext } from '../../../status/collect/server/local-query.ts';
import { readOwnServer } from '../../../status/collect/server/own-server.ts';
import { completeServerStates } from '../../../status/collect/server/server-states.ts';
import { freePort, primary, type Site } from '../../harness/health/site.ts';
import { sql, start, stop, type Instance } from '../../harness/postgres/instance.ts';
import type { Case } from '../../harness/suite/case.ts';
import { aView } from '../../unit/operate/roles/pretend-view.ts';

async function readRole({ data, folder }: Instance, port: number, user = ''): Promise<string | undefined> {
  const view = aView({ parameters: { pgdata: data, socketdir: folder, pgport: String(port), monitor_user: user } });
  const found = await createMonitorContext(view, createSpawnExec(), 'db1');
  assert.ok(found);
  const context = { ...found, deadline: Infinity };
  const nodes = view.nodes.filter(({ name }) => name === 'db1');
  return (await completeServerStates({ ...view, nodes }, context, await readOwnServer(context)))['db1']?.role;
}

export const pausedServer: Case<Site> = {
  name: 'paused: a server that gives cfha no session is not taken for a stopped one',
  level: 'full',
  play: async (site) => {
    const { instance } = await primary(site);
    const port = freePort();
    await sql(instance, 'create role barred nologin; create role limited login connection limit 0');
    await stop(instance, 'fast');
    const stopped = await readRole(instance, port);

    await start(instance, `listen_addresses = '127.0.0.1'\nport = ${port}`);
    const running = await readRole(instance, port);
    const barred = await readRole(instance, port, 'barred');
    const full = await readRole(instance, port, 'limited');
    rmSync(join(instance.folder, `.s.PGSQL.${port}`));
    const withoutSocket = await readRole(instance, port);

    assert.deepEqual(
      { stopped, running, barred, full, withoutSocket },
      { stopped: 'none', running: 'primary', barred: 'unknown', full: 'unknown', withoutSocket: 'unknown' },
    );
    return [];
  },
};
