// Reports the disks that the nodes have found full, nearly full or read-only. Pure.
import { disksTopic, type Shortage } from '../../facts/topics/disks.ts';
import { act, type Problem, type Warning } from '../finding.ts';
import { doubtWriting } from './commit.ts';
import { findPrimaryMember, judgeTopic, readValue, type Member, type Servers } from './members.ts';

const describeDisk = ({ name }: Member, { paths }: Shortage): string => `on ${name}, the disk of ${paths.join(', ')}`;
const describeRest = ({ of, freePercent }: Shortage): string => `${freePercent} % free ${of}`;

function adviseRoom({ name }: Member, { mount, of, holdsData }: Shortage): string {
  const caution = holdsData === true ? ' (never delete files in pg_wal)' : '';
  return `free ${of} in ${mount} on ${name}, or enlarge that disk${caution}`;
}

function describeProblem(member: Member, shortage: Shortage): Problem {
  const { name: node, role, revival } = member;
  const answer = role === 'primary' ? 'unsure' : 'no';
  const disk = describeDisk(member, shortage);
  const then = revival === undefined ? '' : `; then ${revival}`;
  if (shortage.state === 'full')
    return {
      code: 'DISK_FULL',
      node,
      answer,
      says: `${disk} is full (${describeRest(shortage)})`,
      todo: act(adviseRoom(member, shortage) + then),
    };
  const todo = act(`read dmesg on ${node}, repair the file system ${shortage.mount} and mount it again${then}`);
  return { code: 'DISK_READ_ONLY', node, answer, says: `${disk} is read-only`, todo };
}

export function findDiskProblems({ members, measurements }: Servers): readonly Problem[] {
  return members
    .filter(({ online }) => online)
    .flatMap((node) =>
      judgeTopic(measurements, { node, topic: disksTopic }, (shortages) =>
        shortages.filter(({ state }) => state !== 'low').map((one) => describeProblem(node, one)),
      ),
    );
}

export function findDiskWarnings(servers: Servers): readonly Warning[] {
  return servers.members.flatMap((member) =>
    (readValue(servers, member, disksTopic) ?? [])
      .filter(({ state }) => state === 'low')
      .map((one) => ({
        code: 'DISK_NEARLY_FULL',
        node: member.name,
        says: `${describeDisk(member, one)} is nearly full (${describeRest(one)})`,
        todo: act(adviseRoom(member, one)),
      })),
  );
}

/** A test commit needs only room in the current WAL segment, so it succeeds on a disk on which no table can grow. */
export function doubtCommitOnDisk(servers: Servers): readonly Problem[] {
  const primary = findPrimaryMember(servers);
  const shortage = readValue(servers, primary, disksTopic)?.find(
    ({ holdsData, state }) => holdsData === true && state !== 'low',
  );
  if (primary === undefined || shortage === undefined) return [];
  return [
    doubtWriting(
      `${describeDisk(primary, shortage)} is ${shortage.state}, so tables may not grow`,
      describeProblem(primary, shortage).todo,
    ),
  ];
}
