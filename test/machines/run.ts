// Regions with nodes that have their own kernel: panic, lost cache, hang, clock, reboot, SELinux and sbd. See docs/testbed.md.
import { summary } from '../endings/play.ts';
import { onTestbed, type RegionCase } from '../suite/on-testbed.ts';
import { runSuite } from '../suite/suite.ts';
import { buildFaultCase } from './emulation.ts';
import { kernelFaults, mixedRegion } from './kernel-faults.ts';
import { sbdCases } from './sbd.ts';

await runSuite<RegionCase>({
  cases: [...sbdCases, ...kernelFaults.map((fault) => buildFaultCase(mixedRegion, fault))],
  play: onTestbed({ name: 'machines', mode: 'sync' }),
  summary,
});
