// The exposure of each service of cfha, as systemd rates its unit: 0 is closed, 10 is open.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { formatFeedService } from '../../../bootstrap/services/feed-service.ts';
import { jobServiceTexts } from '../../../bootstrap/services/jobs.ts';
import { pruneServiceFile, formatPruneService } from '../../../bootstrap/backup/archive/files.ts';
import { formatWatcherService } from '../../../bootstrap/services/watcher.ts';
import { buildSiteStatusUnit, siteStatusUnitFile } from '../../../status/serve/site-recorder.ts';
import { serveUnitFile, buildServeUnit, buildStatusUnit, statusUnitFile } from '../../../status/serve/systemd-unit.ts';
import { listPossibleHostFiles } from '../../../sites/rules/host-files.ts';
import { expectThat, type Case } from './server/case.ts';

type Unit = Readonly<{ path: string; text: string }>;

const executable = '/usr/sbin/cfha';

const units: readonly Unit[] = [
  { path: serveUnitFile, text: buildServeUnit({ user: 'postgres', argv: [executable, 'serve'] }) },
  { path: statusUnitFile, text: buildStatusUnit(executable) },
  { path: siteStatusUnitFile, text: buildSiteStatusUnit(executable) },
  { path: pruneServiceFile, text: formatPruneService('/var/lib/pgsql/archive') },
  { path: 'cfha-watcher.service', text: formatWatcherService({ failover: 'normal', resource: 'postgresql' }, '') },
  { path: 'cfha-feed.service', text: formatFeedService(undefined, '') },
  ...Object.entries(jobServiceTexts).map(([job, text]) => ({ path: `cfha-${job}.service`, text })),
  ...listPossibleHostFiles({ cfha: executable, service: 'postgresql' }).filter(({ path }) => path.endsWith('.service')),
];

/** docs/internals/threat-model.md. The others change a server and the host's firewall as root. */
const unprivileged = ['cfha-serve.service', 'cfha-wal-prune.service', 'cfha-global-keeper.service'];
const limitOf = (name: string): number => (unprivileged.includes(name) ? 2 : 5);

/** Returns the rating. https://www.freedesktop.org/software/systemd/man/latest/systemd-analyze.html (security) */
function exposureOf({ path, text }: Unit): number {
  const folder = mkdtempSync(join(tmpdir(), 'cfha-units-'));
  const file = join(folder, basename(path));
  try {
    writeFileSync(file, text);
    const report = execFileSync('systemd-analyze', ['security', '--offline=true', '--no-pager', file], {
      encoding: 'utf8',
    });
    return Number(/exposure level for .*: (\d+\.\d)/.exec(report)?.[1] ?? NaN);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

export const cases: readonly Case[] = units.map((unit) => {
  const name = basename(unit.path);
  return {
    name: `the sandbox of ${name} leaves an exposure of at most ${String(limitOf(name))}.0`,
    run: () =>
      Promise.resolve(unit).then((one) => {
        const exposure = exposureOf(one);
        console.log(`      ${name}: ${String(exposure)}`);
        expectThat(exposure <= limitOf(name), `systemd-analyze security: ${String(exposure)}`);
      }),
  };
});
