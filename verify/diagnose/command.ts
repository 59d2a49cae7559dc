// cfha diagnose: inspects a region as `cfha verify --static` does, and prints the findings by topic.
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Output } from '../../lib/host/terminal.ts';
import type { Hosts } from '../../lib/host/hosts.ts';
import { followingRegion } from '../../lib/node/follower/presence.ts';
import { FollowingRegionError, inspectRegion } from '../static/inspection.ts';
import { diagnoseRegion, type Diagnosis } from './diagnosis.ts';
import { formatDiagnosis } from './text.ts';
import { predictNodeLosses } from './node-loss.ts';
import { judgeInspection } from '../../status/judge/inspection-judgement.ts';
import type { RatedVerdict } from '../../status/judge/severity.ts';

export type DiagnoseOptions = {
  /** The path of the region file; undefined if only the local node is examined. */
  readonly file: string | undefined;
  readonly resource: string | undefined;
  readonly json: boolean;
};

/** Returns the exit code. 0: no step found a problem; 1: a step found a problem, or no node has a running cluster. */
export async function diagnoseCommand(
  { file, resource, json }: DiagnoseOptions,
  hosts: Hosts,
  { out }: Pick<Output, 'out'>,
): Promise<0 | 1> {
  const { diagnosis } = await collectDiagnosis(hosts, file, resource);
  out(json ? `${JSON.stringify(diagnosis)}\n` : formatDiagnosis(diagnosis));
  return diagnosis.first === undefined ? 0 : 1;
}

/** Examines a region. If no node has a running cluster, the diagnosis consists of one failed step with that reason. */
export async function collectDiagnosis(
  hosts: Hosts,
  file: string | undefined,
  resource: string | undefined,
): Promise<{ readonly diagnosis: Diagnosis; readonly verdicts: readonly RatedVerdict[] }> {
  try {
    const facts = await inspectRegion(hosts, resource);
    const names = facts.hosts.map(({ node }) => node);
    const losses = await predictNodeLosses({ ...hosts, names }, facts.cib.view.resource);
    const verdicts = judgeInspection(facts);
    return { diagnosis: { ...diagnoseRegion(verdicts, { file, isInspected: names.length > 0 }), losses }, verdicts };
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    return { diagnosis: buildDiagnosisWithoutResource(error), verdicts: [] };
  }
}

/** Returns a diagnosis with a single failed step. Without PostgreSQL in a CIB, no other can be evaluated. */
function buildDiagnosisWithoutResource(error: OperationalError): Diagnosis {
  if (error instanceof FollowingRegionError)
    return buildFailedStep('Pacemaker runs PostgreSQL', followingRegion.says, followingRegion.todo);
  const start = 'pcs cluster start --all, on a node; if that fails: journalctl -u corosync -u pacemaker';
  return buildFailedStep('Pacemaker answers on at least one node', error.message, start);
}

function buildFailedStep(says: string, evidence: string, command: string): Diagnosis {
  const found = [{ code: 'CLUSTER_SILENT', says: evidence, node: undefined, command }];
  return { steps: [{ topic: 'management', says, verdict: 'broken', found }], first: command };
}
