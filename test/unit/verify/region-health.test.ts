// The wait of the drills for a healthy region.
import { expect, test } from '@jest/globals';
import type { Hosts } from '../../../lib/host/hosts.ts';
import type { DrillContext } from '../../../verify/drills/system.ts';
import { createRegionSystem, waitForHealthyCib } from '../../../verify/region/system.ts';
import { called } from '../bootstrap/pretend-calls.ts';
import { facts, recorded } from './pretend-nodes.ts';

/** Returns hosts whose db2 misses the first observation. `story` gets each observation and each reading of the facts. */
function createSlowHosts(story: string[]): Hosts {
  const answer = (stdout: string, code = 0) => Promise.resolve({ code, stdout, stderr: '' });
  const run: Hosts['run'] = (node, { argv }) => {
    const { program } = called(argv);
    if (program === 'cibadmin') return answer(recorded);
    if (program === 'date') return answer('1');
    const event = program === 'inspect-node' ? 'facts' : 'observation';
    const isMissed = story.length === 0 || event === 'facts';
    if (node === 'db2') story.push(event);
    if (node === 'db2' && isMissed) return answer('', 255);
    return answer(`boot 1\ncib ${Buffer.from(recorded).toString('base64')}\nend\n`);
  };
  return { names: ['db1', 'db2'], run };
}

test('the facts for a drill are collected once, when all nodes answer', async () => {
  const story: string[] = [];
  const context = { hosts: createSlowHosts(story) } as DrillContext;
  const options = { context, resource: undefined, database: 'postgres', onNode: undefined };
  expect(await createRegionSystem(options, facts().cib).waitUntilHealthy()).toMatchObject({ nodes: ['db1', 'db2'] });
  expect(story).toEqual(['observation', 'observation', 'facts']);
});

test('the wait after the drills collects no facts', async () => {
  const story: string[] = [];
  expect(await waitForHealthyCib(createSlowHosts(story), undefined)).toHaveProperty('view.resource', 'postgresql');
  expect(story).toEqual(['observation', 'observation']);
});
