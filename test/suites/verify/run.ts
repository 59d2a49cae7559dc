// Tests cfha verify on a testbed: all holds on healthy regions, each planted fault is found, and interrupted drills are
// undone.
import { onTestbed, type RegionCase } from '../../harness/suite/on-testbed.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { everyDrill, interrupted, particularDrills, plantedCases, someDrills } from './cases.ts';
import { hostServices } from './host-services.ts';
import { encryptedIpv6 } from './ipv6.ts';

const inSync: readonly RegionCase[] = everyDrill.map((one) => ({ ...one, name: `sync: ${one.name}`, mode: 'sync' }));

await runSuite<RegionCase>({
  cases: [...someDrills, ...plantedCases, ...interrupted, ...particularDrills, ...inSync, hostServices, encryptedIpv6],
  // The region of an earlier suite may be healthy and still differ from this region file.
  play: onTestbed({ from: 'bootstrapped', ends: 'as it began' }),
});
