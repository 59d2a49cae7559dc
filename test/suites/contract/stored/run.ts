// What each release has stored opens with today's code. record/main.ts makes the recordings.
import { makeWorld, stopWorld, type World } from '../../../harness/backup/servers.ts';
import { readStored, storedEnvironment, storedReleases } from '../../../harness/packages/stored.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { onServers } from '../../../harness/suite/on-servers.ts';
import { runSuite } from '../../../harness/suite/suite.ts';
import { restoreArchive } from './archive.ts';
import { isFirstRelease } from './contents.ts';
import { openFiles } from './files.ts';
import { fillNodeFolders, hideNodeFolders } from './node-folders.ts';
import * as records from './records.ts';

type Openers = Readonly<Record<string, (release: string, world: World) => Promise<void> | void>>;

const ofAllReleases: Openers = {
  'the administrator’s files': openFiles,
  'a site’s state and a vote': records.openSiteRecords,
  'the agent’s attributes and files': records.openAgentValues,
  'the archive is restored': restoreArchive,
};

const ofLaterReleases: Openers = {
  'the records of a rejoin': records.openRejoinRecords,
  'a job’s result and a feed’s record': records.openJobValues,
  'the record of each procedure': records.openProcedures,
  'the history': records.openHistory,
};

const cases = storedReleases.flatMap((release) =>
  Object.entries({ ...ofAllReleases, ...(isFirstRelease(release) ? {} : ofLaterReleases) }).map(
    ([name, open]): Case<World> => ({
      name: `${release}: ${name}`,
      level: open === restoreArchive ? 'release' : 'default',
      play: async (world) => {
        hideNodeFolders();
        fillNodeFolders(readStored(release, 'records') as Record<string, string>);
        await open(release, world);
      },
    }),
  ),
);

Object.assign(process.env, storedEnvironment);
const play = onServers({ prefix: '/var/tmp/cfs-', jobs: 1, open: makeWorld, close: stopWorld });
// All cases use the same paths, so --jobs does not apply.
await runSuite({ cases, play: (chosen, options) => play(chosen, { ...options, jobs: 1 }) });
