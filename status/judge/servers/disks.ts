// Reports the disks that the nodes have found full, nearly full or read-only. Pure.
import type { NodeView, View } from '../../../lib/pacemaker/cib/region-view.ts';
import type { Problem, Warning } from '../../../meta/status-problems.ts';
import { judgeTopic, readTopic } from '../../facts/topic.ts';
import type { FactsOutsideCib } from '../../facts/facts.ts';
import { disksTopic, type Shortage } from '../../facts/topics/disks.ts';

type Facts = Pick<FactsOutsideCib, 'measurements'>;

const describeDisk = ({ name }: NodeView, { paths }: Shortage): string => `on ${name}, the disk of ${paths.join(', ')}`;
const describeRest = ({ of, freePercent }: Shortage): string => `${freePercent} % free ${of}`;

function adviseRoom({ name }: NodeView, { mount, of, holdsData }: Shortage): string {
  const caution = holdsData === true ? ' (never delete files in pg_wal)' : '';
  return `free ${of} in ${mount} on ${name}, or enlarge that disk${caution}`;
}

function describeProblem(node: NodeView, shortage: Shortage): Problem {
  const { name, role, failures } = node;
  const disk = `${role === 'Promoted' ? 'unsure' : 'no'}: ${describeDisk(node, shortage)}`;
  const then = failures > 0 ? `; then cfha cleanup ${name}` : '';
  if (shortage.state === 'full')
    return {
      code: 'DISK_FULL',
      node: name,
      says: `${disk} is full (${describeRest(shortage)})`,
      todo: adviseRoom(node, shortage) + then,
    };
  const todo = `read dmesg on ${name}, repair the file system ${shortage.mount} and mount it again${then}`;
  return { code: 'DISK_READ_ONLY', node: name, says: `${disk} is read-only`, todo };
}

export function findDiskProblems({ nodes }: View, { measurements }: Facts): readonly Problem[] {
  return nodes
    .filter(({ online }) => online)
    .flatMap((node) =>
      judgeTopic(measurements, { node, topic: disksTopic }, (shortages) =>
        shortages.filter(({ state }) => state !== 'low').map((one) => describeProblem(node, one)),
      ),
    );
}

export function findDiskWarnings({ nodes }: View, { measurements }: Facts): readonly Warning[] {
  return nodes.flatMap((node) => {
    const reading = readTopic(measurements, node, disksTopic);
    return ('value' in reading ? reading.value : [])
      .filter(({ state }) => state === 'low')
      .map((one) => ({
        code: 'DISK_NEARLY_FULL',
        node: node.name,
        todo: adviseRoom(node, one),
        says: `${describeDisk(node, one)} is nearly full (${describeRest(one)})`,
      }));
  });
}

/** A test commit needs only room in the current WAL segment, so it succeeds on a disk on which no table can grow. */
export function doubtCommitOnDisk(primary: NodeView | undefined, { measurements }: Facts): Problem | undefined {
  if (primary === undefined) return undefined;
  const reading = readTopic(measurements, primary, disksTopic);
  const shortage = ('value' in reading ? reading.value : []).find(
    ({ holdsData, state }) => holdsData === true && state !== 'low',
  );
  if (shortage === undefined) return undefined;
  const says = `unknown: a test commit succeeds, but ${describeDisk(primary, shortage)} is ${shortage.state}`;
  return { code: 'WRITE_UNTESTED', says, todo: describeProblem(primary, shortage).todo };
}

/** Returns how many disks of a node are nearly full or full; undefined if they were not measured. */
export function countShortDisks(node: NodeView | undefined, { measurements }: Facts): number | undefined {
  const reading = node && readTopic(measurements, node, disksTopic);
  return reading && 'value' in reading ? reading.value.filter(({ state }) => state !== 'read-only').length : undefined;
}
