// The votes that Corosync counts at present. corosync-quorumtool(8), votequorum(5). Pure.
import type { Argv } from '../../host/processes/exec.ts';

/** With -p the table always has the column of the quorum device, and with -i no name is looked up. */
export const votesArgv: Argv = ['corosync-quorumtool', '-s', '-p', '-i'];

type Voter = { readonly id: string; readonly votes: number; readonly hasDeviceVote: boolean };

export type Votes = {
  /** The votes that a partition needs; 1 with two_node. */
  readonly quorum: number;
  readonly members: readonly Voter[];
  /** What the quorum device adds on a member that has its vote. */
  readonly deviceVotes: number;
  readonly breaksTies: boolean;
};

/** Returns undefined if the output has no table of members. */
export function parseVotes(output: string): Votes | undefined {
  const quorum = /^Quorum: +(\d+)/m.exec(output)?.[1];
  const members = [...output.matchAll(/^ *([1-9]\d*) +(\d+) +(\S+)/gm)].map(([, id = '', votes, flags = '']) => ({
    id,
    votes: Number(votes),
    hasDeviceVote: flags.startsWith('A,V,'),
  }));
  if (quorum === undefined || members.length === 0) return undefined;
  const [, cast = '0', withheld = cast] = /^ +0 +(\d+) +\S+(?: \(votes (\d+)\))?/m.exec(output) ?? [];
  return {
    quorum: Number(quorum),
    members,
    deviceVotes: Number(withheld),
    breaksTies: /^Flags:.*AutoTieBreaker/m.test(output),
  };
}

/** True if all other members keep quorum without this one. By default, the half with the lowest id wins a tie. */
export function survivesLoss({ quorum, members, deviceVotes, breaksTies }: Votes, lostId: string): boolean {
  const others = members.filter(({ id }) => id !== lostId);
  const ofDevice = others.every(({ hasDeviceVote }) => hasDeviceVote) ? deviceVotes : 0;
  const ofTie = breaksTies && others.some(({ id }) => Number(id) < Number(lostId)) ? 1 : 0;
  return others.reduce((sum, { votes }) => sum + votes, ofDevice + ofTie) >= quorum;
}
