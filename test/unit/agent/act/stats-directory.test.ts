// The directory of the statistics collector before PostgreSQL 15. The path is in a file of the service user, so it may
// be any path.
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { existsSync, lstatSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeStatsDirectory } from '../../../../agent/act/stats-directory.ts';
import type { ActionContext } from '../../../../agent/context.ts';
import { monotonicMs } from '../../../../lib/host/clock.ts';
import { createSpawnExec } from '../../../../lib/host/processes/spawn.ts';
import { makeRootPlace, makeServicePlace, serviceUser } from '../../service-user.ts';
import { asRoot } from '../../skipping.ts';
import { aCall } from '../pretend-region.ts';

const run = createSpawnExec();
let [theirs, roots] = ['', ''];

beforeEach(() => {
  [theirs, roots] = [makeServicePlace(), makeRootPlace()];
  mkdirSync(join(theirs, 'data'));
  writeFileSync(join(theirs, 'data/PG_VERSION'), '13\n');
});
afterEach(() => {
  for (const place of [theirs, roots]) rmSync(place, { recursive: true });
});

/** Makes the directory that `postgres -C stats_temp_directory` prints. */
function make(directory: string): Promise<string | undefined> {
  const exec: ActionContext['exec'] = (command) =>
    command.argv.includes('-C') ? Promise.resolve({ code: 0, stdout: `${directory}\n`, stderr: '' }) : run(command);
  const call = aCall({ pgdata: join(theirs, 'data') });
  return makeStatsDirectory({ action: 'start', call, user: serviceUser, exec, deadline: monotonicMs() + 60_000 });
}

it('stats_temp_directory is made by the service user', async () => {
  expect(await make(join(theirs, 'a/stats'))).toBeUndefined();
  expect(lstatSync(join(theirs, 'a/stats'))).toMatchObject({ uid: serviceUser.uid, mode: 0o40700 });
});

asRoot.it('stats_temp_directory in a directory of root is neither made nor given away', async () => {
  expect(await make(join(roots, 'stats'))).toContain(`${serviceUser.name} cannot create the directory`);
  expect([existsSync(join(roots, 'stats')), lstatSync(roots).uid]).toEqual([false, 0]);
});
