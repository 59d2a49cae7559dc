// Measures whether the server of this node has the software and the settings to be the primary.
import { statSync } from 'node:fs';
import { OperationalError, type Exec } from '../../../lib/host/processes/exec.ts';
import { describeReplication } from '../../judge/region.ts';
import { formatRemedy } from '../../report/wording.ts';
import { readAgentParameters } from '../../facts/agent-parameters.ts';
import { requireServiceUser, runServiceScript, type LocalTarget } from '../server/service-access.ts';
import { createNeedsReader, readServerCatalog, type DatabaseNeed, type ServerCatalog } from './catalog.ts';
import { breaksRestart, digestClientRules, findSettingDefects, findWeaknesses, type ServerSetup } from './settings.ts';
import { listDatabaseNeeds, listDefects, listLoginNeeds, listStartNeeds, needsScript, type Need } from './needs.ts';
import { ownProblemsSchema, type Defect, type ServerFitness } from '../../facts/topics/server.ts';
import { findOwnServerProblems } from '../../judge/servers/own-server.ts';
import { findServerWarnings } from '../../judge/servers/warnings.ts';
import { resolveListening } from './hosts.ts';
import { readHealthState } from '../../../lib/postgres/server/health-state.ts';
import { readCertificateExpiry } from '../server/certificate.ts';

const maxDefects = 30;

/** `hosts`: the names and addresses of all servers of this database. */
type FitnessContext = Readonly<{ view: ServerSetup; exec: Exec; node: string; hosts: readonly string[] }>;

export async function measureFitness(
  context: FitnessContext,
  target: LocalTarget,
  readNeeds: ReturnType<typeof createNeedsReader>,
): Promise<ServerFitness> {
  const parameters = readAgentParameters(context.view);
  const catalog = await readServerCatalog(target, parameters.primary_conninfo_opt);
  const { home } = await requireServiceUser(context);
  const startDefects = await findUnmetNeeds(context, [
    ...listStartNeeds(catalog, parameters),
    ...listLoginNeeds(catalog, parameters, home),
  ]);
  // A database without its locale refuses the session, and that error would hide the cause.
  const databases = startDefects.length > 0 ? [] : catalog.databases.map(({ name }) => name);
  const { rows: needs, unopenable, turns } = await readNeeds(target, databases);
  const databaseDefects = await findUnmetNeeds(
    context,
    needs.flatMap((need) => listDatabaseNeeds(catalog, need)),
  );
  const settingDefects = findSettingDefects(catalog, context, await resolveListening(catalog));
  const certificateExpiry = readCertificateExpiry(catalog.replication ?? {});
  const local = readHealthState(catalog.replication);
  return {
    unopenable: [...unopenable],
    turns,
    certificateExpiryMs: certificateExpiry?.getTime(),
    defects: [...startDefects.map(breaksRestart), ...settingDefects, ...databaseDefects].slice(0, maxDefects),
    weaknesses: findWeaknesses(catalog, context.view),
    sorting: await readSortingVersions(context, catalog, needs),
    rules: digestClientRules(catalog, parameters.repuser, context.hosts),
    own: ownProblemsSchema.parse(
      findOwnServerProblems(
        {
          ...describeReplication(context.view),
          local,
          certificateExpiry,
          now: new Date(),
        },
        context.node,
      ).map(({ code, says, todo }) => ({ code, says, todo: formatRemedy(todo) })),
    ),
    warnings: findServerWarnings(local, context.node)
      .slice(0, maxDefects)
      .map(({ code, node }) => ({ code, node })),
    unloaded: catalog.unloaded,
    pending: catalog.pending.filter(({ moot }) => !moot).map(({ name }) => name),
  };
}

async function findUnmetNeeds(context: FitnessContext, all: readonly Need[]): Promise<readonly Defect[]> {
  const needs = [...new Map(all.map((need) => [[need.test, ...need.candidates].join(), need])).values()];
  if (needs.length === 0) return [];
  const lines = needs.flatMap(({ test, candidates }, n) => candidates.map((one) => `${n} ${test} ${one}`));
  const output = await runServiceScript(context, needsScript, [readAgentParameters(context.view).pglibs, ...lines]);
  const met = new Set(output.split('\n'));
  return listDefects(needs.filter((_, n) => !met.has(`${n}`)));
}

async function readSortingVersions(
  { exec }: FitnessContext,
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
