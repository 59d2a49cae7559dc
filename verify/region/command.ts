// cfha verify for a region: runs the drills, lists them, or undoes the failures that an interrupted run has left.
import type { ChangeOptions } from '../../lib/command/change.ts';
import { findDrift, type Differences } from '../../bootstrap/engine/drift.ts';
import type { RegionFile } from '../../region/file/region-file.ts';
import { listAgentParameters, type RegionSpec } from '../../region/file/schema.ts';
import { connectHosts, selectConnectionMode, type Connections } from '../../lib/host/connections.ts';
import type { Hosts } from '../../lib/host/hosts.ts';
import { isOwnAddress } from '../../lib/host/network/own-addresses.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { passwordMethods } from '../../lib/postgres/client/authentication.ts';
import { selectDrills } from '../drills/series.ts';
import { regionDrills, findUntestedFencingWarning } from './drills/order.ts';
import type { RegionDrill } from './drill.ts';
import type { GapAndLossLimits } from '../drills/result.ts';
import type { DrillContext } from '../drills/system.ts';
import { createRegionPage } from '../report/html.ts';
import { formatJsonReport } from '../report/json.ts';
import { formatDrillList, formatVerificationResult, formatDrillResult, judgeVerification } from '../report/text.ts';
import { planRegionDrills, type RegionVerificationResult, type VerifyRegionOptions } from './verify.ts';
import type { DatabaseTarget } from '../client/session.ts';
import {
  createTimedLog,
  expectNoOtherChange,
  performDrills,
  performUndo,
  type DrillTerminal,
} from '../drills/terminal.ts';
import { fenceDrill } from './drills/fence/drill.ts';
import { dropDrillSchema } from '../client/writer.ts';
import { readRegionFile, type VerifyExitCode, requireOwnNode } from '../static/command.ts';
import type { Output, Terminal } from '../../lib/host/terminal.ts';
import { writeReports, type ReportPaths } from '../report-files.ts';

export type DrillOptions = ReportPaths &
  ChangeOptions & {
    readonly file: string;
    readonly resource: string | undefined;
    readonly only: readonly string[];
    readonly maxGapSeconds: number | undefined;
    readonly noLoss: boolean;
  };

export function listDrillsCommand({ out }: Pick<Output, 'out'>): VerifyExitCode {
  out(formatDrillList(regionDrills));
  return 0;
}

export async function runDrillsCommand(options: DrillOptions, terminal: DrillTerminal): Promise<number> {
  const selected = selectDrills(regionDrills, options.only);
  if ('unknown' in selected) {
    terminal.err(`cfha: there is no drill ${selected.unknown}: run cfha verify --list\n`);
    return 2;
  }
  const region = readRegionFile(options.file, terminal.err);
  return region === undefined ? 2 : runOnRegion(options, { ...region, drills: selected }, terminal);
}

/** The last step of the bootstrap of a new region, whose consent covers it. Prints to standard error. */
export function runFenceTest(file: string, region: RegionFile, terminal: DrillTerminal): Promise<number> {
  const resource = region.spec.cluster.resources.postgresql;
  // The test is about the devices. A limit for the clients is the administrator's to choose, in a later drill.
  const limits = { maxGapSeconds: 600, noLoss: false };
  const options = {
    file,
    resource,
    only: [],
    junit: undefined,
    html: undefined,
    ...limits,
    plan: false,
    yes: true,
    json: false,
  };
  return runOnRegion(options, { ...region, drills: [fenceDrill] }, { ...terminal, out: terminal.err });
}

async function runOnRegion(
  options: DrillOptions,
  region: Omit<RegionWithDrills, 'hosts'>,
  terminal: DrillTerminal,
): Promise<number> {
  const hosts = connectHosts(region.spec, region.folder, 'impatient');
  try {
    await expectNoOtherChange(hosts);
    return await verifyWithDrills(options, { ...region, hosts }, terminal);
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    terminal.err(`cfha: ${error.message}\n`);
    return 2;
  } finally {
    await hosts.close();
  }
}

type RegionWithDrills = RegionFile & { readonly drills: readonly RegionDrill[]; readonly hosts: Connections };

async function verifyWithDrills(
  options: DrillOptions,
  region: RegionWithDrills,
  terminal: DrillTerminal,
): Promise<number> {
  const { spec, drills: selected, hosts } = region;
  const verification: VerifyRegionOptions = {
    region: spec.region,
    drills: selected.map((drill) => ({ ...drill, seconds: spec.verify.max_recovery ?? drill.seconds })),
    resource: options.resource,
    database: spec.postgres.database.name,
    differences: await readDrift(region),
    context: createDrillContext(region, hosts, terminal),
    limits: selectGapAndLossLimits(options, spec),
    onNode: findOwnNode(spec),
    progress: (result) => terminal.err(formatDrillResult(result)),
  };
  const printReport = (findings: RegionVerificationResult): VerifyExitCode => {
    if (!writeReports(findings, { ...options, page: createRegionPage(findings, spec.region) }, terminal.err)) return 2;
    terminal.out(options.json ? formatJsonReport(findings) : formatVerificationResult(findings));
    return terminal.stopping() ? 130 : judgeVerification(findings).code;
  };
  const consent = { prompt: 'Type the name of the region to start: ', answer: spec.region };
  const warning = findUntestedFencingWarning(selected);
  const plan = () => planRegionDrills(verification);
  return performDrills({ drills: selected, hosts, warning, consent, plan, printReport }, options, terminal);
}

/**
 * Returns the limits for the clients' waiting time and for data loss. A limit on the command line overrides the limit
 * in the region file.
 */
function selectGapAndLossLimits(
  { maxGapSeconds, noLoss }: DrillOptions,
  { verify: file }: RegionSpec,
): GapAndLossLimits {
  return { maxGapSeconds: maxGapSeconds ?? file.max_gap, noLoss: noLoss || file.no_loss === 'always' };
}

/** Returns the differences between the region and its region file. */
function readDrift(file: RegionFile): Promise<Differences> {
  const hosts = connectHosts(file.spec, file.folder, selectConnectionMode(true));
  return findDrift(file, hosts).finally(hosts.close);
}

function buildDatabaseTarget({ spec, passwords, certificates }: RegionFile, host: string): DatabaseTarget {
  const { port, database } = spec.postgres;
  const weakest =
    passwordMethods.find((method) => method === listAgentParameters(spec)['password_auth']) ?? 'scram-sha-256';
  const ca = Object.values(certificates)[0]?.ca;
  return {
    host,
    port,
    database: database.name,
    user: database.owner,
    password: passwords.owner,
    passwords: weakest,
    ...(ca === undefined ? {} : { ca }),
  };
}

function createDrillContext(region: RegionFile, hosts: Hosts, terminal: Terminal): DrillContext {
  return {
    hosts,
    isInterrupted: terminal.stopping,
    log: createTimedLog(terminal),
    writeTargets: buildDatabaseTarget(region, region.spec.vip.address),
    ownTargets: Object.fromEntries(
      region.spec.nodes.map(({ name, address }) => [name, buildDatabaseTarget(region, address)]),
    ),
  };
}

/** Returns the node on which cfha runs; undefined if cfha runs outside the region. */
function findOwnNode(spec: RegionSpec): string | undefined {
  return spec.nodes.find(({ address }) => isOwnAddress(address))?.name;
}

/**
 * Undoes the failures that an interrupted drill has left, on the nodes of the region file; without a file, on this node
 * alone.
 */
export async function undoDrillsCommand(
  file: string | undefined,
  options: ChangeOptions,
  terminal: Terminal,
): Promise<number> {
  if (file === undefined) return performUndo({ hosts: await requireOwnNode() }, options, terminal);
  const region = readRegionFile(file, terminal.err);
  if (region === undefined) return 2;
  const hosts = connectHosts(region.spec, region.folder, 'impatient');
  const dropSchema = async (): Promise<void> => {
    if (!(await dropDrillSchema(buildDatabaseTarget(region, region.spec.vip.address))))
      throw new OperationalError(
        'the schema cfha_verify was not dropped: no server accepts writes. Run the same command again when cfha status shows a primary',
      );
  };
  return performUndo({ hosts, dropSchema }, options, terminal).finally(() => hosts.close());
}
