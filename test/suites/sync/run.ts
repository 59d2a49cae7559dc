// Plays the drills of synchronous mode.
import { caseOf, rowCase, summary } from '../../harness/endings/play.ts';
import { onTestbed, type RegionCase } from '../../harness/suite/on-testbed.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { drills, onceSynchronous } from './drills.ts';
import { external, externalName } from './external.ts';
import { playUpstream, upstreamName } from './upstream.ts';

const upstream: RegionCase = { ...rowCase({ name: upstreamName, level: 'full' }, playUpstream), from: 'bare' };

const outside: RegionCase = { ...caseOf(external), parameters: { external_standby_node_list: externalName } };

await runSuite<RegionCase>({
  flags: {
    external: 'instead of the drills: a standby outside the cluster',
    upstream: 'instead of the drills: the partition with ClusterLabs’ agent',
  },
  cases: ({ flags }) => {
    if (flags.includes('external')) return [outside];
    if (flags.includes('upstream')) return [upstream];
    return drills.map((drill) => caseOf({ ...onceSynchronous(drill), lists: true }));
  },
  play: onTestbed({ name: 'sync', mode: 'sync', from: 'bootstrapped' }),
  summary,
});
