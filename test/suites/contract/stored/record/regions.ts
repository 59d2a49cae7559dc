// Lets a release read region files and build them on its own simulated hosts. Records what that release leaves on a
// node.
import assert from 'node:assert/strict';
import type { Goal } from '../../../../../bootstrap/engine/goal.ts';
import { runGoalCommands, storedRepositories, type BuiltRegion } from '../../../../harness/packages/stored.ts';
import type { PretendHosts } from '../../../../unit/bootstrap/pretend-hosts.ts';
import { regionKeys } from './region-keys.ts';
import { call, load } from './release-code.ts';

const simulation = 'test/unit/bootstrap/pretend-hosts.ts';

async function build(tree: string, spec: object): Promise<Omit<BuiltRegion, 'keys' | 'spec'>> {
  const plain = (await call(tree, `${simulation}#aContext`, spec)) as { passwords: object };
  const context = { ...plain, passwords: { ...plain.passwords, repositories: storedRepositories } };
  const Hosts = (await load(tree, `${simulation}#PretendHosts`)) as new (of: unknown) => PretendHosts;
  const hosts = new Hosts(context);
  const commands = await runGoalCommands(
    hosts,
    (await call(tree, 'bootstrap/plan.ts#listGoals', context)) as readonly Goal[],
  );
  const { units, corosync } = hosts.host('db1');
  const sql = commands.find(({ input }) => input?.includes('CREATE DATABASE'))?.input ?? '';
  const access = commands.find(
    ({ run }) => run.includes('put') && run.some((word) => word.endsWith('/pg_hba.conf')),
  )?.input;
  return {
    host: { units, corosync, access },
    files: Object.fromEntries(Object.entries(hosts.hosts).map(([name, { files }]) => [name, files])),
    configuration: hosts.facts.hosts['db1']?.cluster?.configuration ?? {},
    grants: sql.match(/^GRANT .*/gm) ?? [],
  };
}

/** Returns the regions by name. Their keys are those that the nodes record: with the defaults of a new region. */
export async function recordRegions(tree: string): Promise<Readonly<Record<string, BuiltRegion>>> {
  const regions: Record<string, BuiltRegion> = {};
  for (const [name, given] of Object.entries(regionKeys)) {
    const completed = await call(tree, 'region/file/safe-defaults.ts#addMissingKeys', { backup: 'none', ...given });
    const keys = (completed as { content: object }).content;
    const read = await call(tree, 'region/file/region-file.ts#parseRegionFile', JSON.stringify(keys), '/etc/cfha');
    const { spec } = read as { spec?: object };
    assert(spec !== undefined, `the release refuses the region ${name}: ${JSON.stringify(read)}`);
    regions[name] = { keys, spec, ...(await build(tree, spec)) };
  }
  return regions;
}
