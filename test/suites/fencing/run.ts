// Fencing through devices that others have written, with the examples of the manual.
import { onTestbed, type RegionCase } from '../../harness/suite/on-testbed.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { surviveFailures } from './failures.ts';
import { changeSecretOption, mistakeBoards, mistakeOutlets, outlastDelay } from './mistakes.ts';
import { inRack } from './region.ts';

const life = 'from cfha init through the fence test to a power loss and a cut';

const cases: readonly RegionCase[] = [
  { name: `IPMI: ${life}`, level: 'release', play: inRack('IPMI', surviveFailures) },
  { name: `outlets: ${life}`, level: 'full', play: inRack('Switched outlets', surviveFailures) },
  { name: `libvirt: ${life}`, level: 'full', play: inRack('libvirt', surviveFailures) },
  {
    name: 'IPMI: one board for both, swapped boards, a cycle and slow answers are found',
    level: 'full',
    play: inRack('IPMI', mistakeBoards),
  },
  {
    name: 'IPMI: a secret option stays out of the CIB, and fences after a change',
    level: 'full',
    play: inRack('IPMI', changeSecretOption),
  },
  {
    name: 'two levels: the drill proves both, and a delay that follows it lets the primary win a race',
    level: 'full',
    play: inRack('IPMI', outlastDelay),
  },
  {
    name: 'outlets: the drill finds swapped cables, and brings both nodes back',
    level: 'full',
    play: inRack('Switched outlets', mistakeOutlets),
  },
];

await runSuite({ cases, labels: ['data-safety'], play: onTestbed({ name: 'fencing', nodes: 3, from: 'bare' }) });
