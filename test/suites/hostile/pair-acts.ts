// What a site of the pair does to data, as root, by itself: the jobs' own functions, without systemd and witnesses
// around them.
//   node test/suites/hostile/pair-acts.ts ACT SPEC    ACT: look, copy, settle; SPEC: JSON
import { findUser } from '../../../lib/host/identity.ts';
import { createSpawnExec } from '../../../lib/host/processes/spawn.ts';
import { takeOtherSiteBackup, removeReplacedSiteData, replaceSiteData } from '../../../sites/commands/base-backup.ts';
import { writeStandbyFiles } from '../../../sites/commands/standby-files.ts';
import type { PairSpec } from '../../../sites/config/schema.ts';
import type { Site } from '../../../sites/config/site.ts';
import { lookAtOwnServer } from '../../../sites/site/site-facts.ts';

const acts: Readonly<Record<string, (site: Site) => unknown>> = {
  look: (site) => lookAtOwnServer(site),
  copy: async (site) => {
    await takeOtherSiteBackup(site);
    await replaceSiteData(site);
  },
  settle: (site) => {
    writeStandbyFiles(site, site.spec.postgres.data);
    return removeReplacedSiteData(site);
  },
};

const [name = '', text = ''] = process.argv.slice(2);
const exec = createSpawnExec(() => ({ PATH: process.env['PATH'] ?? '' }));
const user = await findUser('postgres', exec);
const act = acts[name];
if (act === undefined || user === undefined) throw new Error(`no act ${name}, or no user postgres`);
const say = (line: readonly unknown[]): void => void process.stderr.write(`${line.join(' ')}\n`);
const site: Site = { spec: JSON.parse(text) as PairSpec, secret: undefined, site: 'second', user, exec, log: say };
try {
  await act(site);
} catch (error) {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 1;
}
