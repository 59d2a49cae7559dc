// Measures whether the server of this node has the software and the settings to be the primary.
import { statSync } from 'node:fs';
import { monotonicMs } from '../../../lib/host/clock.ts';
import { OperationalError, type Exec } from '../../../lib/host/processes/exec.ts';
import { readRequest } from '../../../status/facts/request.ts';
import { describeReplication } from '../../../status/judge/region.ts';
import { wordFinding } from '../../../status/report/wording.ts';
import { isSettled, type MeasureContext, type Measurer } from '../../measurer.ts';
import { readAgentParameters } from '../../../status/facts/agent-parameters.ts';
import { keepLocalTarget, runServiceScript, type LocalTarget } from '../../../status/collect/server/service-access.ts';
import { createNeedsReader, readServerCatalog, type DatabaseNeed, type ServerCatalog } from './catalog.ts';
import { listDatabaseNeeds, listStartNeeds, needsScript, type Need } from './needs.ts';
import { digestClientRules, findSettingDefects } from './settings.ts';
import {
  ownProblemsSchema,
  serverTopic,
  type Defect,
  type ServerFitness,
} from '../../../status/facts/topics/server.ts';
import { findOwnServerProblems } from '../../../status/judge/servers/own-server.ts';
import { listNodeHosts, resolveListening } from './hosts.ts';
import { readHealthState } from '../../../lib/postgres/server/health-state.ts';
import { readCertificateExpiry } from '../../../status/collect/server/certificate.ts';

const intervalMs = 20_000;
const maxDefects = 30;

export function createServerMeasurer(): Measurer<ServerFitness> {
  let [readNeeds, request] = [createNeedsReader(), ''];
  const withTarget = keepLocalTarget();
  let last: { readonly value?: ServerFitness; readonly atMs: number } = { atMs: 0 };
  const measure = async (context: MeasureContext): Promise<ServerFitness | undefined> => {
    // A change of roles gets the processor and the server for itself. The end of the change causes a new measurement.
    if (!isSettled(context)) return monotonicMs() - last.atMs < 2 * intervalMs ? last.value : undefined;
    // A planned change of the primary wants every database read again.
    if (request !== readRequest(context.view)) [readNeeds, request] = [createNeedsReader(), readRequest(context.view)];
    last = {
      value: await withTarget(context, (target) => measureFitness(context, target, readNeeds)),
      atMs: monotonicMs(),
    };
    return last.value;
  };
  return { topic: serverTopic, intervalMs, limitMs: 10_000, measure };
}

async function measureFitness(
  context: MeasureContext,
  target: LocalTarget,
  readNeeds: ReturnType<typeof createNeedsReader>,
): Promise<ServerFitness> {
  const parameters = readAgentParameters(context.view);
  const catalog = await readServerCatalog(target, parameters.primary_conninfo_opt);
  const startDefects = await findUnmetNeeds(context, listStartNeeds(catalog, parameters));
  // A database without its locale refuses the session, and that error would hide the cause.
  const databases = startDefects.length > 0 ? [] : catalog.databases.map(({ name }) => name);
  const { rows: needs, unopenable } = await readNeeds(target, databases);
  const databaseDefects = await findUnmetNeeds(
    context,
    needs.flatMap((need) => listDatabaseNeeds(catalog, need)),
  );
  const settingDefects = findSettingDefects(catalog, context, await resolveListening(catalog));
  const certificateExpiry = readCertificateExpiry(catalog.replication ?? {});
  return {
    unopenable: [...unopenable],
    certificateExpiryMs: certificateExpiry?.getTime(),
    defects: [...startDefects, ...settingDefects, ...databaseDefects].slice(0, maxDefects),
    sorting: await readSortingVersions(context, catalog, needs),
    rules: digestClientRules(catalog, parameters.repuser, await listNodeHosts()),
    own: ownProblemsSchema.parse(
      findOwnServerProblems({
        ...describeReplication(context.view),
        local: readHealthState(catalog.replication),
        certificateExpiry,
        now: new Date(),
      }).map(wordFinding),
    ),
    unloaded: catalog.unloaded,
    pending: catalog.pending.filter(({ moot }) => !moot).map(({ name }) => name),
  };
}

async function findUnmetNeeds(context: MeasureContext, all: readonly Need[]): Promise<readonly Defect[]> {
  const needs = [...new Map(all.map((need) => [need.candidates.join(), need])).values()];
  if (needs.length === 0) return [];
  const lines = needs.flatMap(({ test, candidates }, n) => candidates.map((one) => `${n} ${test} ${one}`));
  const output = await runServiceScript(context, needsScript, [readAgentParameters(context.view).pglibs, ...lines]);
  const met = new Set(output.split('\n'));
  return needs.filter((_, n) => !met.has(`${n}`)).map(({ defect }) => defect);
}

async function readSortingVersions(
  { exec }: MeasureContext,
  { databases }: ServerCatalog,
  needs: readonly DatabaseNeed[],
): Promise<ServerFitness['sorting']> {
  const listNames = (wanted: DatabaseNeed['kind']) =>
    needs.filter(({ kind }) => kind === wanted).map(({ name }) => name);
  const icu = Object.fromEntries(listNames('icu').map((version) => ['ICU', version]));
  const locales = [...databases.flatMap((one) => one.locales), ...listNames('locale')];
  if (locales.every((name) => /^(C|POSIX)($|\.)/.test(name))) return icu;
  return { ...icu, glibc: await readGlibcVersion(exec) };
}

let glibc: { readonly installedMs: number | undefined; readonly version: string } | undefined;

/** Each update of a library writes the linker's cache again. */
async function readGlibcVersion(exec: Exec): Promise<string> {
  const installedMs = statSync('/etc/ld.so.cache', { throwIfNoEntry: false })?.ctimeMs;
  if (installedMs !== undefined && installedMs === glibc?.installedMs) return glibc.version;
  const { code, stdout } = await exec({ argv: ['getconf', 'GNU_LIBC_VERSION'], timeoutMs: 5000 });
  if (code !== 0) throw new OperationalError('getconf does not report the version of glibc');
  glibc = { installedMs, version: stdout.replace('glibc', '').trim() };
  return glibc.version;
}
