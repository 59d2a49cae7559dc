// cfha diagnose: collects the same facts as `cfha verify --static`, and prints the verdict of each troubleshooting
// step.
import { OperationalError } from '../lib/host/processes/exec.ts';
import type { Output } from '../lib/host/terminal.ts';
import type { Hosts } from '../lib/host/hosts.ts';
import { followingRegion, followingRegionMessage } from '../node/follower/presence.ts';
import { collectFacts } from '../verify/static/facts-collection.ts';
import { diagnoseRegion, type Diagnosis } from './diagnosis.ts';
import { formatDiagnosis } from './text.ts';
import { predictNodeLosses } from './node-loss.ts';
import type { JudgedCheck } from '../status/judge/configuration/check.ts';
import { judgeStaticChecks } from '../verify/static/checks.ts';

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
): Promise<{ readonly diagnosis: Diagnosis; readonly checks: readonly JudgedCheck[] }> {
  try {
    const facts = { ...(await collectFacts(hosts, resource)), drift: undefined };
    const reached = { ...hosts, names: facts.nodes.map(({ node }) => node) };
    const losses = await predictNodeLosses(reached, facts.cib.view.resource);
    return {
      diagnosis: { ...diagnoseRegion(facts, file, new Date()), losses },
      checks: judgeStaticChecks(facts),
    };
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    return { diagnosis: buildDiagnosisWithoutResource(error.message), checks: [] };
  }
}

/** Returns a diagnosis with a single failed step. Without PostgreSQL in a CIB, no other can be evaluated. */
function buildDiagnosisWithoutResource(because: string): Diagnosis {
  const [says, evidence, command] =
    because === followingRegionMessage
      ? ['Pacemaker runs PostgreSQL', followingRegion.says, followingRegion.todo]
      : [
          'Pacemaker answers on at least one node',
          because,
          'pcs cluster start --all, on a node; if that fails: journalctl -u corosync -u pacemaker',
        ];
  const found = [{ code: 'NODES_ANSWER', says: evidence, node: undefined, command }];
  return { steps: [{ section: 'C.2', says, verdict: 'broken', found, command }], first: command };
}
