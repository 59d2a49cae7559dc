// A former primary and its successor, and the agent's action start on the former primary's node.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { record } from '../../../harness/agent/pacemaker.ts';
import { act, file } from '../../../harness/agent/scenario.ts';
import { makeSide, nodeFolder } from '../../../harness/agent/side.ts';
import type { Instance } from '../../../harness/postgres/instance.ts';
import { expectOnlyChanges } from '../../../harness/production/guard.ts';
import type { Stage } from '../../../harness/production/stage.ts';
import { expect } from '../../../harness/waiting.ts';

export type Pair<T extends Instance = Instance> = Readonly<{ former: T; primary: T }>;
export type Method = 'rewind' | 'clone';
export type Started = Readonly<{ code: number | undefined; log: string }>;

/** `start`: only the paths `own` may change, besides the agent's state. */
export type Agent = Readonly<{ tmpdir: string; start: (own: readonly string[]) => Promise<Started> }>;

export async function placeAgent(
  stage: Stage,
  { former, primary }: Pair,
  more: Readonly<{ rejoin: Method } & Record<string, string>>,
): Promise<Agent> {
  const parameters = {
    rep_mode: 'async',
    node_list: 'n1 n2',
    master_ip: primary.folder,
    pgdata: former.data,
    socketdir: former.folder,
    restore_command: `${stage.cfha} wal restore %f %p --directory ${stage.archive}`,
    ...more,
  };
  const root = join(stage.root, 'cluster');
  const side = await makeSide({ rig: stage.rig, agent: 'ours', root, nodes: ['n1', 'n2'], parameters });
  record(side, 'n2', { op: 'promote', interval: 0, rc: 0 });
  await file('n1', 'tmp/PGSQL.lock', '').run(side);
  const step = act('start', 'n1', { limitMs: 900_000, env: { OCF_RESKEY_CRM_meta_timeout: '900000' } });
  const start = async (own: readonly string[]): Promise<Started> => {
    const code = await expectOnlyChanges(stage, [root, ...own], () => step.run(side));
    return { code, log: readFileSync(join(nodeFolder(side, 'n1'), 'agent.log'), 'utf8') };
  };
  return { tmpdir: join(nodeFolder(side, 'n1'), 'tmp'), start };
}

/** Without `says`, expects a success without a note. */
export function expectStart({ code, log }: Started, wanted: 'succeeds' | 'fails', says?: RegExp): void {
  const hasSaid = says === undefined ? !log.includes('REJOIN_NOTE') : says.test(log);
  expect((code === 0) === (wanted === 'succeeds') && hasSaid, `start: exit code ${String(code)}\n${log}`);
}
