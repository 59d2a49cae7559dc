// A pause of the WAL summarizer is no setting of an administrator, for the status and for cfha apply.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatServerFactsSql } from '../../../../bootstrap/server/facts.ts';
import { createSpawnExec } from '../../../../lib/host/processes/spawn.ts';
import { takeSummarizerStep } from '../../../../lib/postgres/summarizer/pause.ts';
import { createMonitorContext } from '../../../../status/collect/server/local-query.ts';
import { readOwnServer } from '../../../../status/collect/server/own-server.ts';
import { startPrimary, type World } from '../../../harness/backup/servers.ts';
import { ensureInstallation } from '../../../harness/postgres/installations.ts';
import { sql, untilTrue } from '../../../harness/postgres/instance.ts';
import { runScript } from '../../../harness/production/database.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { aView } from '../../../unit/operate/roles/pretend-view.ts';
import { aSpec } from '../../../unit/bootstrap/pretend-hosts.ts';

async function tellPauseFromDrift(plain: World): Promise<void> {
  const world = { ...plain, rig: { ...plain.rig, programs: await ensureInstallation(17) } };
  const server = await startPrimary(world, "include_if_exists 'cfha.conf'");
  const { data, folder } = server;
  writeFileSync(join(data, 'cfha.conf'), 'summarize_wal = on\n');
  const view = aView({ parameters: { pgdata: data, socketdir: folder } });
  const context = await createMonitorContext(view, createSpawnExec(), 'db1');
  assert.ok(context);
  const look = async () => ({
    drift: (await readOwnServer({ ...context, deadline: Infinity })).drift,
    isForeign: (await runScript(server, formatServerFactsSql(aSpec()), 'postgres')).includes('summarize_wal'),
  });
  const step = { do: 'pause summarizer', cause: 'timeline' } as const;
  assert.equal(await takeSummarizerStep(step, { data, user: context.user }, undefined), undefined);
  await sql(server, "alter system set work_mem = '8MB'");
  await untilTrue(server, "select count(*) = 2 from pg_file_settings where name = 'summarize_wal'");
  assert.deepEqual(await look(), { drift: [], isForeign: false });
  await sql(server, 'alter system set summarize_wal = off');
  assert.deepEqual(await look(), { drift: ['summarize_wal'], isForeign: true });
}

export const pauseCase: Case<World> = {
  level: 'full',
  name: "summarizer: a pause is no drift, but an administrator's setting is",
  play: tellPauseFromDrift,
};
