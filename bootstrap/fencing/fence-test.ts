// The fence test at the end of a bootstrap, which reboots each node. A region in use never gets it unasked.
import { connectHosts, selectConnectionMode } from '../../lib/host/connections.ts';
import { isOwnAddress } from '../../lib/host/network/own-addresses.ts';
import { parseRegionView } from '../../lib/pacemaker/cib/region-view.ts';
import { queryCibArgv } from '../../lib/pacemaker/cib/state.ts';
import { listPowerProofs } from '../../lib/pacemaker/fencing/power/proofs.ts';
import { readCertificates } from '../../region/certificates/certificate-files.ts';
import type { RegionFile } from '../../region/file/region-file.ts';
import type { Message } from '../../region/messages.ts';
import type { GoalLoopOutcome } from '../engine/goal-loop.ts';
import { reportOutcome, reportUnfinished } from '../engine/output/run-result.ts';
import type { Facts } from '../look/facts.ts';
import { isRegionBuilt } from '../preflight/preflight.ts';
import type { BootstrapRunContext, ExitCode } from '../request.ts';
import { asServiceUserArgv } from '../server/commands.ts';

/** With a source, the applications wait for the region, or have come back to it already. */
function wantsFenceTest({ request, context: { spec, move, replaced } }: BootstrapRunContext): boolean {
  const isPlainBuild = spec.postgres.source === undefined && move === undefined && replaced === undefined;
  return request.testFencing !== undefined && spec.verify.fence_test === 'run' && isPlainBuild;
}

export function listFenceTestFindings(run: BootstrapRunContext, facts: Facts): Message[] {
  if (!wantsFenceTest(run) || isRegionBuilt(run.context, facts)) return [];
  const own = run.context.spec.nodes.find(({ address }) => isOwnAddress(address));
  return [own === undefined ? { code: 'FENCE_TEST_FOLLOWS' } : { code: 'FENCE_TEST_ON_NODE', host: own.name }];
}

const useSql = `select (select count(*) from pg_database where not datistemplate) > :databases
  or exists (select from pg_stat_activity where client_addr is not null and backend_type = 'client backend'
             and application_name !~ '^cf(ha|pgsql)')
  or exists (select from pg_stat_user_tables where schemaname !~ '^cfha')`;

/** What cannot be asked counts as in use. */
async function isUnused({ hosts, context: { spec, layout } }: BootstrapRunContext, node: string): Promise<boolean> {
  const { database, databases, port } = spec.postgres;
  const names = ['postgres', database.name, ...databases.map(({ name }) => name)];
  for (const name of names) {
    const options = ['-XAtq', `--port=${port}`, `--set=databases=${names.length}`];
    const argv = asServiceUserArgv('env', `PGDATABASE=${name}`, `${layout.bindir}/psql`, ...options);
    const { stdout } = await hosts.run(node, { argv, input: useSql, timeoutMs: 30_000 });
    if (stdout.trim() !== 'f') return false;
  }
  return true;
}

/** `first`: the facts before the run. A run after an interrupted one finds the region built, untested and unused. */
export async function isFenceTestDue(run: BootstrapRunContext, first: Facts, primary: string): Promise<boolean> {
  const { context, hosts } = run;
  if (!wantsFenceTest(run)) return false;
  if (!isRegionBuilt(context, first)) return true;
  const cib = await hosts.run(primary, { argv: queryCibArgv, timeoutMs: 30_000 });
  const proofs = listPowerProofs(parseRegionView(cib, context.spec.cluster.resources.postgresql));
  return proofs.some(({ record }) => record?.state !== 'proved') && (await isUnused(run, primary));
}

/** In mode async the test may discard commits. If the region is still unused, they were those of its own client. */
async function confirmOwnLoss(run: BootstrapRunContext): Promise<void> {
  const { hosts, request, context } = run;
  if (context.spec.postgres.replication.mode !== 'async') return;
  for (const { name } of context.spec.nodes) {
    if (!(await isUnused(run, name))) return;
    const { code, stderr } = await hosts.run(name, { argv: ['cfha', 'confirm-loss', '--yes'], timeoutMs: 120_000 });
    if (code !== 0) request.printer.hint(`${name} has not confirmed the loss of the test’s commits: ${stderr.trim()}`);
  }
}

/** Runs the test, and prints the result of the whole bootstrap. */
export async function endWithFenceTest(
  run: BootstrapRunContext,
  file: RegionFile,
  built: Extract<GoalLoopOutcome, { ended: 'done' }>,
): Promise<ExitCode> {
  const { request, context } = run;
  request.printer.activity(undefined);
  request.printer.hint(
    'The region is built. Start no client yet: the fence test reboots each node, and takes some minutes.',
  );
  // This run may have issued the certificates.
  const code = await request.testFencing?.({ ...file, certificates: readCertificates(file.spec, file.folder) });
  if (code === 130)
    return reportUnfinished(request, context.spec, { ended: 'interrupted', before: 'the end of the fence test' });
  if (code !== 0)
    return reportUnfinished(request, context.spec, { ended: 'failed', report: { code: 'FENCE_DRILL_FAILED' } });
  // The reboots have ended the connections of the run.
  const hosts = connectHosts(context.spec, file.folder, selectConnectionMode(true));
  try {
    await confirmOwnLoss({ ...run, hosts });
    return await reportOutcome({ ...run, hosts }, { ...built, executed: built.executed + 1 });
  } finally {
    await hosts.close();
  }
}
