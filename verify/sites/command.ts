// cfha verify for a pair. Each site has a packet filter, the gate, which blocks clients unless the site is the primary. The
// filter always admits connections from the two sites, so only a third host is treated like a client. If cfha runs on a
// site, it refuses the drills in which the filter must block the test client.
import type { Report } from '../../lib/command/plan.ts';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import type { Connections } from '../../lib/host/connections.ts';
import type { Hosts } from '../../lib/host/hosts.ts';
import { readSecrets } from '../../region/file/passwords.ts';
import { singleDeviceName } from '../../region/inventory/fence-devices.ts';
import type { PairHost } from '../../sites/config/site.ts';
import { refusedCallText } from '../../sites/login/answer.ts';
import { readPairHost } from '../../sites/site-command.ts';
import { describeObstacle, judgeSiteAlone } from '../../sites/status/judge/judgement.ts';
import { withBothSites } from '../../sites/status/site-access.ts';
import { hasRegion } from '../../sites/config/site-hosts.ts';
import { configFile } from '../../sites/config/site-name.ts';
import type { PairSpec } from '../../sites/config/schema.ts';
import { secretInput, type SecretInput } from '../../lib/host/secrets/secret-input.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { resolveConfiguredPath, readSmallFile } from '../../lib/host/files/transfer.ts';
import { findPassword } from '../../lib/postgres/client/passfile.ts';
import { formatFileProblems, type Problem } from '../../lib/config-file/yaml-file.ts';
import { selectDrills } from '../drills/series.ts';
import { pairDrills } from './drills.ts';
import type { PairDrill, PairFenceDevice } from './drill-parts.ts';
import { usesFenceDevice } from './site-loss-drills.ts';
import { readSiteStatuses } from './pair-facts.ts';
import { createPairPage } from './report-page.ts';
import { checkPair, planPairDrills, type VerifyPairOptions, type PairVerificationResult } from './verify.ts';
import type { DrillContext } from '../drills/system.ts';
import { formatJsonReport } from '../report/json.ts';
import { formatDrillList, formatVerificationResult, formatDrillResult, judgeVerification } from '../report/text.ts';
import type { DatabaseTarget } from '../client/session.ts';
import { formatVerdicts } from '../report/static-text.ts';
import { hasFailed } from '../../status/judge/severity.ts';
import {
  createTimedLog,
  expectNoOtherChange,
  performDrills,
  performUndo,
  type DrillTerminal,
} from '../drills/terminal.ts';
import { dropDrillSchema } from '../client/writer.ts';
import { waitAloud } from '../../lib/command/patience.ts';
import type { Terminal } from '../../lib/host/terminal.ts';
import { writeReports, type ReportPaths } from '../report-files.ts';

export type VerifyPairCommandOptions = ReportPaths & {
  readonly config: string | undefined;
  readonly passfile: string | undefined;
  /** With a sites file: these replace the content of `config`, and the password files. */
  readonly pair?: PairHost;
  readonly password?: string | undefined;
  readonly only: readonly string[];
  readonly maxGapSeconds: number | undefined;
} & Readonly<Record<'static' | 'list' | 'undo' | 'plan' | 'yes' | 'json' | 'all' | 'noLoss', boolean>>;

type PairHosts = PairHost & { readonly hosts: Connections };
type DatabaseTargets = Readonly<Record<string, DatabaseTarget>>;

/** Returns the exit code. 0: all checks and drills passed; 1: one failed; 2: could not run; 130: interrupted. */
export async function verifyPairCommand(options: VerifyPairCommandOptions, terminal: DrillTerminal): Promise<number> {
  if (options.list) {
    terminal.out(formatDrillList(pairDrills));
    return 0;
  }
  const drills = selectDrills(pairDrills, options.only);
  if ('unknown' in drills)
    return printRefusal(terminal, `there is no drill ${drills.unknown}: --list names the drills`);
  const pair = options.pair ?? readPairHost(options, terminal, false);
  if (pair === undefined) return 2;
  if (hasRegion(pair.spec))
    return printRefusal(
      terminal,
      'a site is a region (a Pacemaker cluster), and these drills need two single servers: run cfha status for the pair, and cfha verify for the region',
    );
  try {
    return await withBothSites(pair, (hosts) => runVerification(options, { ...pair, drills, hosts }, terminal));
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    return printRefusal(terminal, error.message);
  }
}

async function runVerification(
  options: VerifyPairCommandOptions,
  { spec, site, drills, hosts }: PairHosts & { readonly drills: readonly PairDrill[] },
  terminal: DrillTerminal,
): Promise<number> {
  if (options.static) {
    const checked = await waitAloud(checkPair(hosts, spec), 'the checks on both sites', terminal);
    return printReport(checked, { options, spec, terminal });
  }
  await requireFullLogins(hosts);
  const found = findDatabaseTargets(spec, options);
  if ('problem' in found) return printRefusal(terminal, found.problem);
  const { targets } = found;
  if (options.undo)
    return performUndo({ hosts, dropSchema: (report) => finishUndo(hosts, targets, report) }, options, terminal);
  await expectNoOtherChange(hosts);
  const runsOnSite = site !== undefined;
  const fencing =
    !runsOnSite && drills.some(usesFenceDevice) ? readFenceDeviceOrThrow(spec, options.config) : undefined;
  const verification: VerifyPairOptions = {
    spec,
    drills,
    fencing,
    runsOnSite,
    context: createDrillContext(hosts, targets, terminal),
    limits: { maxGapSeconds: options.maxGapSeconds, noLoss: options.noLoss },
    progress: (result) => terminal.err(formatDrillResult(result)),
  };
  const consent = { prompt: `Type ${spec.first.host} to start: `, answer: spec.first.host };
  const plan = () => planPairDrills(verification);
  const print = (findings: PairVerificationResult) => printReport(findings, { options, spec, terminal });
  return performDrills({ drills, hosts, consent, plan, printReport: print }, options, terminal);
}

/**
 * Throws `OperationalError` if a site accepts only the calls between the sites. A site that does not answer is left to
 * the checks.
 */
async function requireFullLogins({ names, run }: Hosts): Promise<void> {
  for (const host of names) {
    const { stderr } = await run(host, { argv: ['true'], timeoutMs: 20_000 });
    if (stderr.includes(refusedCallText))
      throw new OperationalError(
        `drills need root on ${host}, but ${refusedCallText}. Run cfha on a third host, or add --static`,
      );
  }
}

function printRefusal({ err }: Pick<Terminal, 'err'>, text: string): 2 {
  err(`cfha: ${text}\n`);
  return 2;
}

/**
 * Returns the fence device with its password; `device` is undefined if global.yaml configures none. A relative path of
 * the password file is resolved against `folder`.
 */
export function readFenceDevice(
  { fencing }: Pick<PairSpec, 'fencing'>,
  folder: string,
  input: SecretInput,
): { readonly device: PairFenceDevice | undefined } | { readonly problems: readonly Problem[] } {
  if (fencing === undefined) return { device: undefined };
  const { problems, passwords } = readSecrets({ fencing }, folder, input);
  if (problems.length > 0) return { problems };
  const read = passwords();
  if ('problem' in read) return { problems: [read.problem] };
  const { agent, options, hosts } = fencing;
  const password = read.fencing[singleDeviceName] ?? '';
  return { device: { agent, hosts, attributes: { ...options, ...(password === '' ? {} : { password }) } } };
}

/**
 * Returns the fence device from global.yaml, the configuration file of the pair, if there is one. Throws
 * `OperationalError` if its password cannot be read.
 */
function readFenceDeviceOrThrow(spec: PairSpec, config = configFile): PairFenceDevice | undefined {
  const read = readFenceDevice(spec, dirname(config), secretInput);
  if ('problems' in read) throw new OperationalError(formatFileProblems(config, read.problems));
  return read.device;
}

/**
 * Returns the connection parameters for both sites. The password of `database.user` comes from --passfile. Without that
 * option it comes from `database.passfile`, or else from the caller's ~/.pgpass.
 */
function findDatabaseTargets(
  spec: PairSpec,
  { passfile, password: given }: VerifyPairCommandOptions,
): { targets: DatabaseTargets } | { problem: string } {
  const { first, second, database, postgres } = spec;
  const files =
    passfile === undefined ? [database.passfile, join(homedir(), '.pgpass')] : [resolveConfiguredPath('.', passfile)];
  const texts = files.flatMap((file) => {
    const read = readSmallFile(file);
    return 'text' in read ? [read.text] : [];
  });
  const { name, user } = database;
  const { port } = postgres;
  const targets = new Map<string, DatabaseTarget>();
  for (const { host, address } of [first, second]) {
    const key = { port: String(port), database: name, user };
    const find = (text: string) =>
      findPassword(text, { host: address, ...key }) ?? findPassword(text, { host, ...key });
    const password = given ?? texts.flatMap((text) => find(text) ?? [])[0];
    if (password === undefined)
      return {
        problem: `no password was found for ${user} on ${host}: add a line ${address}:${String(port)}:${name}:${user}:PASSWORD to ${files.join(' or ')}`,
      };
    targets.set(host, { host: address, port, database: name, user, password, prefersTls: database.ca !== undefined });
  }
  return { targets: Object.fromEntries(targets) };
}

function createDrillContext(hosts: Hosts, targets: DatabaseTargets, terminal: Terminal): DrillContext {
  return {
    hosts,
    writeTargets: Object.values(targets),
    ownTargets: targets,
    isInterrupted: terminal.stopping,
    log: createTimedLog(terminal),
  };
}

type ReportContext = {
  readonly options: VerifyPairCommandOptions;
  readonly spec: PairSpec;
  readonly terminal: Terminal;
};

/** Prints the report, and returns the exit code. */
function printReport(
  findings: PairVerificationResult,
  { options, spec, terminal: { out, err, stopping } }: ReportContext,
): number {
  if (!writeReports(findings, { ...options, page: createPairPage(findings, spec) }, err)) return 2;
  if (options.json) out(formatJsonReport(findings));
  else out(options.static ? formatVerdicts(findings.verdicts, options.all) : formatVerificationResult(findings));
  if (stopping()) return 130;
  return options.static ? Number(findings.verdicts.some(hasFailed)) : judgeVerification(findings).code;
}

/**
 * Drops the schema. The undo scripts do not revert a failover, so this first prints the command that each site's status
 * recommends.
 */
async function finishUndo(hosts: Hosts, targets: DatabaseTargets, report: Report): Promise<void> {
  for (const [host, status] of Object.entries(await readSiteStatuses(hosts))) {
    const todo = status && describeObstacle(judgeSiteAlone(status));
    if (todo !== undefined) report('todo', { host, todo }, `${host}: to do: ${todo}`);
  }
  if (!(await dropDrillSchema(Object.values(targets))))
    throw new OperationalError(
      'the schema cfha_verify was not dropped: no site accepts writes. Run the same command again when cfha status shows a site that accepts writes',
    );
}
