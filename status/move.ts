// The status of a region that has no primary yet, because its nodes follow the old server until `cfha cutover`.
import { asServiceUser } from '../lib/host/files/as-owner.ts';
import { readTextIfSmall } from '../lib/host/files/bounded-read.ts';
import type { Exec } from '../lib/host/processes/exec.ts';
import { findPassword } from '../lib/postgres/client/passfile.ts';
import { readOldServer, type OldServerState } from '../lib/node/follower/old-server.ts';
import { findOwner, type FollowerRecord } from '../lib/node/follower/record.ts';
import { canResume, describeStream, judgeStream, type Stream } from '../lib/node/follower/stream.ts';

export type MoveStatus = Readonly<{
  code: 4;
  primary: null;
  todo: string;
  move: Readonly<{
    old_server: string;
    /** Why the old server gives no answer, or does not work as a primary. */
    problem: string | null;
    nodes: readonly Readonly<{
      name: string;
      state: Stream['state'];
      lag_bytes: number | null;
      retained_bytes: number;
      says: string;
    }>[];
  }>;
}>;

export async function readMoveStatus(record: FollowerRecord, exec: Exec): Promise<MoveStatus> {
  const { source, passfile } = record;
  const text = asServiceUser(await findOwner(exec, record), () => readTextIfSmall(passfile, 65_536));
  const login = { host: source.address, port: String(source.port), database: 'postgres', user: source.user };
  return buildMoveStatus(record, await readOldServer({ ...source, password: findPassword(text ?? '', login) ?? '' }));
}

export function buildMoveStatus(record: FollowerRecord, old: OldServerState): MoveStatus {
  const { region, nodes, source } = record;
  const streams = 'problem' in old ? [] : nodes.map((name) => [name, judgeStream(old, region, name)] as const);
  const problem = 'problem' in old ? old.problem : old.isStandby ? 'it runs as a standby' : null;
  const states = streams.map(([, stream]) => stream);
  return {
    code: 4,
    primary: null,
    todo: selectAdvice(record, problem, states),
    move: {
      old_server: `${source.address} port ${source.port}`,
      problem,
      nodes: streams.map(([name, stream]) => ({
        name,
        state: stream.state,
        lag_bytes: stream.lagBytes,
        retained_bytes: stream.retainedBytes,
        says: describeStream(stream),
      })),
    },
  };
}

function selectAdvice({ stopLsn, stage }: FollowerRecord, problem: string | null, streams: readonly Stream[]): string {
  if (stopLsn !== undefined && problem !== null) return 'complete the cutover: cfha cutover REGION.yaml';
  if (problem !== null)
    return 'if a cutover was interrupted, run cfha cutover REGION.yaml again; otherwise bring the old server back';
  if (stage !== 'copying' && streams.every(({ state }) => state === 'streaming'))
    return 'move the clients: cfha cutover REGION.yaml';
  return stage === 'copying' || streams.every(canResume)
    ? 'let the nodes follow: cfha bootstrap REGION.yaml. Or give the move up: cfha cutover REGION.yaml --abort'
    : 'copy the nodes again: cfha bootstrap REGION.yaml';
}

export function formatMoveStatus(region: string, { move, todo }: MoveStatus): string {
  return [
    `Region ${region} follows the old server at ${move.old_server}, and admits no clients yet`,
    ...(move.problem === null ? [] : [`  The old server: ${move.problem}`]),
    ...move.nodes.map(({ name, says }) => `  ${name} ${says}`),
    `To do: ${todo}\n`,
  ].join('\n');
}
