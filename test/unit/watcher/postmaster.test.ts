import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { expect, it } from '@jest/globals';
import { isAlive } from '../../../lib/host/processes/processes.ts';
import { createSpawnExec } from '../../../lib/host/processes/spawn.ts';
import type { Cib } from '../../../lib/pacemaker/cib/sections.ts';
import { watchPostmaster } from '../../../watcher/act/postmaster.ts';
import { createStandingSession } from '../../../watcher/standing-session.ts';
import {
  childScripts,
  killPostmaster,
  startPretendServer,
  waitFor,
  waitForEnd,
  type PretendServer,
} from '../lib/postgres/server/pretend-processes.ts';
import { aView, primary, standby } from '../operate/roles/pretend-view.ts';

/** Kills the postmaster of the standby db2 under the eyes of a watcher, whose end is `ended`. */
async function crashWatched(server: PretendServer, maintenance: boolean): Promise<{ ended: Promise<string> }> {
  const { data } = server.identity;
  const parameters = { pgdata: data, pgctl: `${data}/pg_ctl`, pgdba: userInfo().username };
  const view = aView({ parameters, maintenance, nodes: [primary('db1'), standby('db2')] });
  const lines: string[] = [];
  const context = {
    exec: createSpawnExec(),
    log: (line: string) => void lines.push(line),
    signal: new AbortController().signal,
    readRegion: () => Promise.resolve({ view, node: 'db2', cib: {} as Cib }),
  };
  const ended = watchPostmaster(context, true, createStandingSession());
  await waitFor(() => lines.length > 0);
  await killPostmaster(server);
  return { ended };
}

it('kills the orphans while a monitor runs, which may wait for one of them', async () => {
  const server = await startPretendServer(childScripts.backend);
  writeFileSync(`${server.identity.data}/cfpgsql`, 'read line');
  const monitor = spawn('sh', [`${server.identity.data}/cfpgsql`]);
  const { ended } = await crashWatched(server, false);
  await waitForEnd(server);
  monitor.stdin.end();
  expect(await ended).toBe('crashed');
});

it('leaves the orphans of a paused region alone', async () => {
  const server = await startPretendServer(childScripts.backend);
  const { ended } = await crashWatched(server, true);
  expect([await ended, server.descendants.every(isAlive)]).toEqual(['crashed', true]);
});
