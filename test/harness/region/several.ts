// Several regions on one testbed, each with two of its nodes and a virtual IP of its own.
import { vipAddress } from '../testbed/layout.ts';
import type { Kind } from './region-file.ts';
import { stageOn, withRegionFile, type Stage } from './stage.ts';

export type OwnRegion = Stage & Readonly<{ name: string; vip: string }>;

type Wanted = Kind & Readonly<{ name: string; change?: (text: string) => string }>;

/** Returns the stage of region `n`, counted from 0, and writes its file. */
export function stageOfRegion({ testbed, say }: Stage, n: number, { name, change, ...kind }: Wanted): OwnRegion {
  const nodes = testbed.nodes().slice(2 * n, 2 * n + 2);
  const vip = vipAddress.replace(/0$/, String(n));
  const stage = stageOn({ ...testbed, nodes: () => nodes }, say, kind);
  const text = stage.region.text.replace('region: dc1', `region: ${name}`).replace(vipAddress, vip);
  return { ...withRegionFile(stage, `${name}.yaml`, change?.(text) ?? text), name, vip };
}

/** A database on a node. The defaults are the port and the database of the tests' region. */
export type SqlTarget = Readonly<{ node: string; port?: number; database?: string; timeoutMs?: number }>;

/** Runs SQL as the superuser on a node, and returns its output. */
export async function sqlOn(stage: Stage, target: string | SqlTarget, sql: string): Promise<string> {
  const {
    node,
    port,
    database = 'vmdb_production',
    ...limits
  }: SqlTarget = typeof target === 'string' ? { node: target } : target;
  const psql = [
    'psql',
    '-XAtq',
    '-v',
    'ON_ERROR_STOP=1',
    ...(port === undefined ? [] : ['-p', String(port)]),
    database,
  ];
  const argv = ['env', '-C', '/', 'runuser', '-u', 'postgres', '--', ...psql];
  return (await stage.must(node, argv, { ...limits, input: sql })).trim();
}
