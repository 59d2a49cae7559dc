// cfha verify --static: inspects a region, and prints the verdict of every condition.
import { findDrift } from '../../bootstrap/engine/drift.ts';
import { dirname, resolve } from 'node:path';
import { waitAloud } from '../../lib/command/patience.ts';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { formatProblem } from '../../lib/config-file/yaml-file.ts';
import { parseRegionFile } from '../../region/file/region-file.ts';
import { connectHosts, selectConnectionMode, useThisHost } from '../../lib/host/connections.ts';
import { readSmallFile } from '../../lib/host/files/transfer.ts';
import type { Hosts } from '../../lib/host/hosts.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { localExec } from '../../lib/host/processes/spawn.ts';
import { limits } from '../../lib/limits.ts';
import { readLocalName } from '../../lib/pacemaker/attributes.ts';
import { judgeInspection, type InspectionFacts } from '../../status/judge/inspection-judgement.ts';
import { hasFailed } from '../../status/judge/severity.ts';
import { buildVerdictsJson } from '../report/json.ts';
import { inspectRegion } from './inspection.ts';
import { parseCibFacts } from '../../status/facts/cib-facts.ts';
import { formatVerdicts } from '../report/static-text.ts';
import type { Terminal } from '../../lib/host/terminal.ts';
import { createRegionPage } from '../report/html.ts';
import { writeReports, type ReportPaths } from '../report-files.ts';

export type StaticOptions = ReportPaths & {
  readonly file: string | undefined;
  readonly resource: string | undefined;
  readonly cib: string | undefined;
  readonly json: boolean;
  readonly all: boolean;
};

/** Exit code of `cfha verify`. 0: all checks and drills passed; 1: one failed; 2: could not run; 130: interrupted. */
export type VerifyExitCode = 0 | 1 | 2 | 130;

export async function staticChecksCommand(
  options: StaticOptions,
  { out, err }: Pick<Terminal, 'out' | 'err'>,
): Promise<VerifyExitCode> {
  try {
    const beganMs = timeOfDayMs();
    const facts = await readStaticFacts(options, err);
    if (facts === undefined) return 2;
    const verdicts = judgeInspection(facts);
    const outcome = {
      subject: 'region' as const,
      verdicts,
      drills: [],
      refused: undefined,
      changed: undefined,
      facts,
      beganMs,
      endedMs: timeOfDayMs(),
    };
    const region = facts.cib.properties['cluster-name'] ?? facts.cib.view.resource;
    if (!writeReports(outcome, { ...options, page: createRegionPage(outcome, region) }, err)) return 2;
    out(
      options.json
        ? `${JSON.stringify({ conditions: buildVerdictsJson(verdicts) })}\n`
        : formatVerdicts(verdicts, options.all),
    );
    return verdicts.some(hasFailed) ? 1 : 0;
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    err(`cfha: ${error.message}\n`);
    return 2;
  }
}

async function readStaticFacts(
  { cib, file, resource }: StaticOptions,
  err: Terminal['err'],
): Promise<InspectionFacts | undefined> {
  if (cib !== undefined) {
    const read = readSmallFile(resolve(cib), limits.cibFile.max);
    if ('text' in read)
      return { cib: parseCibFacts(read.text, resource, timeOfDayMs()), hosts: [], statuses: [], now: new Date() };
    err(`cfha: ${cib} ${read.problem}\n`);
    return undefined;
  }
  if (file === undefined) return inspectRegion(await requireOwnNode(), resource, { err });
  const region = readRegionFile(file, err);
  if (region === undefined) return undefined;
  const hosts = connectHosts(region.spec, region.folder, selectConnectionMode(true));
  const reading = inspectRegion(hosts, resource, { err });
  const comparison = waitAloud(findDrift(region, hosts), `the comparison with ${file}`, { err });
  try {
    await Promise.allSettled([reading, comparison]); // neither may outlive the connections
    return { ...(await reading), ...(await comparison) };
  } finally {
    await hosts.close();
  }
}

/** Returns this host alone. Throws `OperationalError` if this host is not a node of a running cluster. */
export async function requireOwnNode(): Promise<Hosts> {
  const name = await readLocalName(localExec);
  if (name !== '') return useThisHost(name);
  throw new OperationalError(
    'no cluster runs on this machine, or this user cannot query it: pass the region file as an argument, or run cfha as root on a node',
  );
}

/** Returns the parsed region file with its passwords. If the file has errors, prints them and returns undefined. */
export function readRegionFile(file: string, err: Terminal['err']) {
  const read = readSmallFile(resolve(file));
  if ('problem' in read) {
    err(`cfha: ${file} ${read.problem}\n`);
    return undefined;
  }
  const folder = dirname(resolve(file));
  const spec = parseRegionFile(read.text, folder);
  if (!('problems' in spec)) return spec;
  for (const problem of spec.problems) err(`cfha: ${file}: ${formatProblem(problem)}\n`);
  return undefined;
}
