// Collects the facts of one site for `cfha sites migrate`. Changes nothing.
import { connect } from 'node:net';
import { monotonicMs } from '../../lib/host/clock.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { exists, readText } from '../../lib/host/files/disk.ts';
import { isProgramRunning } from '../../lib/host/processes/processes.ts';
import { findSiteProblems, findUnwrittenTakeover } from '../commands/installation.ts';
import {
  assignTopLevelVariables,
  parseSysconfig,
  scriptLibraryFile,
  sysconfigFile,
} from '../config/import-sysconfig.ts';
import { configFile } from '../config/site-name.ts';
import { getOtherSiteSpec, type Site } from '../config/site.ts';
import { gateRecordFile, isGateLeased } from '../gate/record.ts';
import { hasEnoughWitnessAnswers } from '../lease/majority.ts';
import { jobsByScriptName } from '../paths.ts';
import type { Facts } from '../rules/facts.ts';
import { startsThroughCheck, watchUnitName } from '../rules/host-files.ts';
import { lookAtSite } from '../site/site-facts.ts';
import { readBootState } from '../start-at-boot.ts';
import { queryRow } from '../wal-retention/slot.ts';
import { findSettingProblems, type ScriptSettings } from './host-problems.ts';
import type { Survey } from './plan.ts';
import { listReferenceChanges, pruneScriptFile } from './reference-files.ts';

export async function surveySite(site: Site, cfha: string): Promise<Survey> {
  const { first, second, failover, witnesses, archive, postgres } = site.spec;
  const facts = await lookAtSite(site);
  const { toRetire, toRestore, conflicts, tangledCalls } = listReferenceChanges(cfha);
  const state = await readCfhaState(site, facts);
  // Once cfha is installed, the scripts' names are links to cfha. A running program with such a name is then no script
  // to wait for.
  const running = state === 'absent' ? listRunningScripts() : [];
  return {
    config: JSON.stringify([first, second, failover, archive, postgres.port, { ...witnesses, secret: undefined }]),
    server: facts.server,
    streams: facts.streams,
    toRetire: [...toRetire, ...running.map((name) => `wait until ${name} has ended`)],
    toRestore,
    cfha: state,
    hasWrongBootState: await hasWrongBootState(site),
    hasWitnesses: witnesses !== undefined,
    problems: [
      ...tangledCalls,
      ...(await findSiteProblems(site)),
      ...findUnwrittenTakeover(site.spec),
      ...findStartConfProblems(site),
      ...findAccessProblems(site, facts),
      ...(await findVoterProblems(site, facts)),
      ...(toRetire.length === 0 ? [] : findSettingProblems(site.spec, await readScriptSettings(site))),
    ],
    conflicts,
  };
}

export function listRunningScripts(): readonly string[] {
  return Object.keys(jobsByScriptName).filter(isProgramRunning);
}

/** Whether the second site was installed with `--cron`. */
export const isInstalledWithCron = (): boolean => exists('/etc/cron.d/cfha-global');

/**
 * Returns how far cfha is installed here. `absent`: `cfha sites watch` does not run. `ready`: it controls the site.
 * `started`: not yet.
 */
export async function readCfhaState(site: Site, facts: Facts): Promise<Survey['cfha']> {
  const watch = await readOutput(site, ['systemctl', 'is-active', watchUnitName]);
  if (!watch.startsWith('activ') && !isInstalledWithCron()) return 'absent';
  return isControlledByWatch(facts) ? 'ready' : 'started';
}

/**
 * Whether `cfha sites watch` controls this site. A primary's port must be open to clients, and with witnesses only
 * until the lease expires. With witnesses, a standby must have saved the primary's epoch, without which it cannot take
 * over.
 */
function isControlledByWatch({ server, gate, reports, state, needsConfirmation }: Facts): boolean {
  // With `failover.automatic: false`, the first site opens a closed port only after it has reached the second site's
  // standby. That is possible only after the second site's installation, which comes later, so the migration must not
  // wait here.
  if (needsConfirmation === true) return true;
  if (reports === undefined) return server !== 'primary' || gate === 'open';
  if (server !== 'primary') return state.followed > 0 && state.followed === reports.other?.epoch;
  return isGateLeased(readText(gateRecordFile), monotonicMs());
}

export const needsStartCheck = ({ site, spec }: Site): boolean =>
  startsThroughCheck(site, spec.witnesses !== undefined);

const hasWrongBootState = async (site: Site): Promise<boolean> =>
  (await readBootState(site)) === (needsStartCheck(site) ? 'enabled' : 'disabled');

/**
 * Returns a problem if Debian would start PostgreSQL at boot, past the job `check-start`. Debian's systemd generator
 * enables an instance at each boot, unless start.conf forbids it. `systemctl disable` does not change that.
 */
function findStartConfProblems(site: Site): readonly string[] {
  const { postgres } = site.spec;
  const isGenerated = exists(`/run/systemd/generator/postgresql.service.wants/${postgres.service}.service`);
  const problem = `Debian starts ${postgres.service} at boot, without the job check-start: write manual into its start.conf below /etc/postgresql, then run systemctl daemon-reload`;
  return needsStartCheck(site) && isGenerated ? [problem] : [];
}

async function readOutput({ exec }: Site, argv: readonly [string, ...string[]]): Promise<string> {
  return (await exec({ argv, timeoutMs: 20_000 })).stdout.trim();
}

async function readScriptSettings(site: Site): Promise<ScriptSettings> {
  const command = (await queryRow(site, `select current_setting('archive_command') as command`))?.['command'];
  return {
    values: parseSysconfig(readText(sysconfigFile) ?? '', readText(scriptLibraryFile)).values,
    maxAge: assignTopLevelVariables(readText(pruneScriptFile) ?? '').get('MAX_AGE'),
    archiveCommand: typeof command === 'string' ? command : '',
    iptables: await readOutput(site, ['iptables', '-w', '-S', 'INPUT']),
  };
}

function findAccessProblems({ site, user }: Site, { other }: Facts): readonly string[] {
  const problems: string[] = [];
  if (asServiceUser(user, () => readText(configFile)) === undefined)
    problems.push(`${user.name} cannot read ${configFile}, so archive_command would fail: run chmod 644 ${configFile}`);
  // The first site cannot check the second site yet, because the scripts keep the port of a standby closed.
  if (site === 'second' && !other.answers)
    problems.push(
      `the check of the first site fails (${other.because}), so cfha would promote this site: correct the key database in global.yaml`,
    );
  return problems;
}

async function findVoterProblems(site: Site, { reports }: Facts): Promise<readonly string[]> {
  const port = site.spec.witnesses?.port;
  if (reports === undefined || port === undefined) return [];
  const { host, address } = getOtherSiteSpec(site);
  const problems: string[] = [];
  if (!hasEnoughWitnessAnswers(reports))
    problems.push(
      'too few witnesses answer, so no site would get the right to accept clients (lease): run cfha sites install on each witness',
    );
  if (await isPortFiltered(address, port))
    problems.push(`a firewall blocks port ${port} of ${host}, so no failover would be possible: open that port there`);
  return problems;
}

/**
 * Whether a connection is neither accepted nor refused. The other site's voter does not run yet, so a refusal is the
 * normal answer.
 */
function isPortFiltered(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port });
    const end = (isFiltered: boolean): void => {
      socket.destroy();
      resolve(isFiltered);
    };
    socket.setTimeout(3000, () => end(true));
    socket.on('connect', () => end(false));
    socket.on('error', ({ code }: NodeJS.ErrnoException) => end(code !== 'ECONNREFUSED'));
  });
}
