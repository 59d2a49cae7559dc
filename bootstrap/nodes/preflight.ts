// The preflight for a change of the nodes: bootstrap's usual checks, with the tests of a new region for each new node.
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { getOwn } from '../../lib/own-property.ts';
import { readMaintenance } from '../../lib/pacemaker/cib/pause.ts';
import { parseCibadminOutput } from '../../lib/pacemaker/cib/sections.ts';
import { queryCibArgv } from '../../lib/pacemaker/cib/state.ts';
import type { Facts } from '../look/facts.ts';
import { surveyNodes } from '../preflight/measure/preflight-scripts.ts';
import type { Message } from '../../region/messages.ts';
import { listNodeDifferenceFindings } from '../preflight/findings/node-differences.ts';
import type { PreflightInput } from '../preflight/preflight.ts';
import { probeAndCheckPorts, selectInboundPorts } from '../preflight/probes.ts';
import { selectUsableHosts } from '../preflight/usable-hosts.ts';
import type { BootstrapRunContext } from '../request.ts';
import { collectFindings } from '../run.ts';
import { runSqlArgv } from '../server/commands.ts';
import { findByName, isPresent, listJoiningNodes, type NodeChange } from './change.ts';
import { pauseOwner } from './relisting.ts';
import { blockIf, listMixedChanges } from './obstacles.ts';

export async function collectNodeChangeFindings(
  run: BootstrapRunContext,
  change: NodeChange,
  facts: Facts,
): Promise<Message[]> {
  const joining = listJoiningNodes(change);
  const added = joining.filter((name) => !isPresent(change.region, name));
  const usual = await collectFindings(run, facts, () => probeNewNodes(run, facts, added));
  return [
    ...usual.filter((finding) => !isSettledByChange(finding, change)),
    ...(joining.length === 0 ? [] : listMixedChanges(run.context, change, facts)),
    ...(await checkMaintenance(run)),
    ...(added.length === 0
      ? []
      : [...(await checkCapacity(run, change, added.length)), ...(await compareWithLeavers(run, change))]),
  ];
}

/**
 * A defect of a node is no reason to keep that node. But until it has left, a node must be able to fence and to reach
 * the others.
 */
function isSettledByChange(finding: Message, change: NodeChange): boolean {
  const joining = listJoiningNodes(change);
  if (finding.code === 'NAME_ELSEWHERE' && joining.includes(finding.name)) return true;
  if (['RING_DIFFERS', 'QUORUM_UNSAFE', 'FORMER_ADDRESS_USED'].includes(finding.code)) return true;
  const concernsOthers = joining.length > 0 && /^(FENCING|PORT|EXECUTABLE)_/.test(finding.code);
  return 'host' in finding && findByName(change.leavers, finding.host) !== undefined && !concernsOthers;
}

async function probeNewNodes(
  { context, hosts }: BootstrapRunContext,
  facts: Facts,
  added: readonly string[],
): Promise<Pick<PreflightInput, 'probes' | 'ports'>> {
  if (added.length === 0) return { probes: {}, ports: {} };
  const { probes, ports } = await probeAndCheckPorts(context, hosts, facts);
  return { probes, ports: selectInboundPorts(ports, added) };
}

async function checkMaintenance({ context, hosts }: BootstrapRunContext): Promise<Message[]> {
  const cib = parseCibadminOutput(await hosts.run(context.layout.first.name, { argv: queryCibArgv }));
  const { maintenance, pause } = readMaintenance(cib.options, timeOfDayMs());
  return blockIf(
    maintenance && pause?.by !== pauseOwner,
    'the cluster is in maintenance mode',
    'End it first: cfha resume.',
  );
}

const spareCapacitySql = `SELECT current_setting('max_wal_senders')::int - (SELECT count(*) FROM pg_stat_replication),
  current_setting('max_replication_slots')::int - (SELECT count(*) FROM pg_replication_slots)`;

/** A base backup needs two WAL senders and one slot. */
async function checkCapacity(
  { context, hosts }: BootstrapRunContext,
  { region }: NodeChange,
  added: number,
): Promise<Message[]> {
  const { spec, layout } = context;
  const argv = runSqlArgv(context);
  const { code, stdout, stderr } = await hosts.run(layout.first.name, { argv, input: spareCapacitySql });
  if (code !== 0) throw new OperationalError(`${layout.first.name}: the primary does not answer: ${stderr.trim()}`);
  const [senders = 0, slots = 0] = stdout.split('|').map(Number);
  const prefix =
    getOwn(region.configuration.resources, spec.cluster.resources.postgresql)?.attributes['replication_slot_name'] ??
    '';
  const check = (setting: string, missing: number): Message[] =>
    blockIf(
      missing > 0,
      `${setting} of the primary is too low by ${missing} for the new nodes`,
      `Raise postgres.settings.${setting} in a run of its own, with --switchover.`,
    );
  return [
    ...check('max_wal_senders', added + 1 - senders),
    ...check('max_replication_slots', (prefix === '' ? 1 : added) - slots),
  ];
}

/** The data come from the former nodes, so the new ones must suit them too, for example in the sort order of text. */
async function compareWithLeavers(
  { context: { spec, layout }, hosts }: BootstrapRunContext,
  { leavers }: NodeChange,
): Promise<Message[]> {
  if (leavers.length === 0) return [];
  const all = selectUsableHosts(await surveyNodes(spec, hosts));
  const staying = all.filter(({ host }) => findByName(leavers, host) === undefined);
  const reported = listNodeDifferenceFindings(spec, staying, layout.version).map(({ code }) => code);
  return listNodeDifferenceFindings(spec, all, layout.version).filter(({ code }) => !reported.includes(code));
}
