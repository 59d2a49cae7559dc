// Regions with nodes that have their own kernel: panic, lost cache, hang, clock, reboot, SELinux and sbd. See
// docs/internals/testbed.md.
import { summary } from '../../harness/endings/play.ts';
import { buildFaultCase } from '../../harness/machines/emulation.ts';
import { onTestbed, type RegionCase } from '../../harness/suite/on-testbed.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { kernelFaults, mixedRegion } from './kernel-faults.ts';
import { sbdCases } from './sbd.ts';
import { watchdogCases } from './watchdog.ts';

await runSuite<RegionCase>({
  cases: [...sbdCases, ...kernelFaults.map((fault) => buildFaultCase(mixedRegion, fault)), ...watchdogCases],
  play: onTestbed({ name: 'machines', mode: 'sync' }),
  summary,
});
