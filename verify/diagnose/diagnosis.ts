// Groups the findings of an inspection by topic, in the order of the troubleshooting guide (Appendix C) in Red Hat's
// reference architecture for CloudForms databases. Pure.
import { quoted } from '../../lib/host/processes/shell.ts';
import { getOwn } from '../../lib/own-property.ts';
import { statusCodes } from '../../meta/status/codes.ts';
import type { DiagnosisTopic } from '../../meta/status/declaration.ts';
import { inspectionCodes } from '../../meta/status/inspection.ts';
import { isUnknown } from '../../status/judge/finding.ts';
import { listFindings, type RatedFinding, type RatedVerdict } from '../../status/judge/severity.ts';
import { formatRemedy } from '../../status/report/wording.ts';

type Topic = DiagnosisTopic | 'other';

const topics: Readonly<Record<Topic, string>> = {
  servers: 'PostgreSQL answers on every node',
  replication: 'every standby receives and replays the primary’s WAL',
  wal: 'the WAL that a standby requests exists, in a slot or in the archive',
  writing: 'exactly one server accepts writes, at the virtual IP',
  management: 'Pacemaker manages PostgreSQL, and no constraint bans a node',
  failures: 'Pacemaker has recorded no failure of PostgreSQL',
  network: 'the nodes reach each other: links and names',
  logins: 'pg_hba.conf and the replication password admit every node',
  settings: 'the nodes have the same settings, and PostgreSQL has loaded them',
  lock: 'no PGSQL.lock prevents the start of a former primary',
  data: 'every standby has the primary’s data, and can be cloned again',
  damage: 'no scan has found damaged data',
  fencing: 'the cluster has quorum, and every node can be fenced',
  disks: 'the disks have free space',
  clocks: 'the clocks agree',
  certificates: 'the certificates are valid for 30 days or longer',
  other: 'all other conditions of cfha verify hold',
};

/** `command`: the remedy; undefined if that of another finding applies. */
export type DiagnosedFault = Readonly<{
  code: string;
  says: string;
  node: string | undefined;
  command: string | undefined;
}>;

export type DiagnosisStep = Readonly<{
  topic: string;
  /** What must hold. */
  says: string;
  verdict: 'held' | 'broken' | 'unknown';
  found: readonly DiagnosedFault[];
}>;

/** What Pacemaker would do if the node were lost now. */
export type NodeLossPrediction = { readonly node: string; readonly says: string };

export type Diagnosis = {
  readonly losses?: readonly NodeLossPrediction[];
  readonly steps: readonly DiagnosisStep[];
  /** The command that an administrator should run first; undefined if nothing is wrong. */
  readonly first: string | undefined;
};

/** `file`: the path of the region file, for the commands. `isInspected`: false if no node has answered. */
type Circumstances = Readonly<{ file: string | undefined; isInspected: boolean }>;

export function diagnoseRegion(verdicts: readonly RatedVerdict[], { file, isInspected }: Circumstances): Diagnosis {
  const faults = listFindings(verdicts).filter(isFault);
  const blocking = faults.find(isFailedFencing) ?? faults.find(awaitsColleague);
  const adviseOn = (fault: RatedFinding): string | undefined => {
    if (fault.todo === undefined || (blocking !== undefined && fault !== blocking)) return undefined;
    return formatRemedy(fault.todo).replaceAll('REGION.yaml', () => quoted(file ?? 'REGION.yaml'));
  };
  const steps = Object.entries(topics).map(([topic, says]): DiagnosisStep => {
    const found = faults
      .filter((one) => findTopic(one) === topic)
      .map((one) => ({ code: one.code, says: one.says, node: one.node, command: adviseOn(one) }));
    if (found.length > 0) return { topic, says, verdict: 'broken', found };
    return { topic, says, verdict: isInspected ? 'held' : 'unknown', found };
  });
  if (faults.length === 0) return { steps, first: undefined };
  const commands = faults.toSorted((a, b) => rankUrgency(a) - rankUrgency(b)).map(adviseOn);
  return { steps, first: commands.find((command) => command !== undefined) ?? 'cfha status' };
}

/** Every finding of the status counts. The mere advice of `cfha verify` explains no trouble. */
const isFault = ({ code, severity }: RatedFinding): boolean =>
  severity !== 'advice' || !Object.hasOwn(inspectionCodes, code);

/** While a fencing fails, Pacemaker recovers nothing, and the lost node runs no command. */
const isFailedFencing = ({ code, answer }: RatedFinding): boolean => code === 'FENCING_FAILED' && answer === 'no';

/** No remedy may disturb a colleague's change. */
const awaitsColleague = ({ todo }: RatedFinding): boolean => todo?.kind === 'wait' && todo.owner !== undefined;

/** The list of conditions has the worst problem first. The lack of a measurement is often an effect of another fault. */
function rankUrgency(fault: RatedFinding): number {
  if (isUnknown(fault)) return 3;
  if (fault.answer !== undefined) return 0;
  return fault.severity === 'critical' ? 1 : 2;
}

function findTopic({ code }: RatedFinding): Topic {
  const declarations: Readonly<Record<string, { text: string; diagnosis?: DiagnosisTopic }>> = {
    ...statusCodes,
    ...inspectionCodes,
  };
  return getOwn(declarations, code)?.diagnosis ?? 'other';
}
