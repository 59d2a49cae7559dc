import { describe, expect, it } from '@jest/globals';
import { regionDrills } from '../../../verify/region/drills/order.ts';
import { calculateGapLimits } from '../../../verify/region/gap-limits.ts';
import { aBaseline, aNode, facts, findCode, recorded } from './pretend-nodes.ts';

describe('a region with fence_sbd', () => {
  const found = facts({}, recorded.replaceAll('fence_vmware_soap', 'fence_sbd'));
  const baseline = aBaseline(found);
  const findDrill = (wanted: string) => regionDrills.find(({ name }) => name === wanted);

  it('has no drill that switches a node off, because sbd cannot switch it on', () => {
    expect(findDrill('power')?.refuse?.(baseline)).toMatch(/switches its power/);
    expect(JSON.stringify(findDrill('fence')?.steps(baseline))).toMatch(/^(?!.*poweroff).*stonith_admin --reboot/);
  });

  it('may need longer for the loss of a node', () => {
    const { cib, hosts } = facts();
    expect(calculateGapLimits(found.cib, hosts).nodeLoss).toBeGreaterThan(calculateGapLimits(cib, hosts).nodeLoss);
  });
});

describe('a region with diskless sbd and no device', () => {
  const third = '<node id="3" uname="db3"/></nodes>';
  it.each([
    ['three nodes', '20', third, 'held'],
    ['two nodes', '20', '</nodes>', 'broken'],
    ['a timeout of 0', '0s', third, 'broken'],
  ])('is judged: %s', (_, timeout, nodes, verdict) => {
    const cib = recorded
      .replace('name="stonith-enabled" value="true"', `name="stonith-watchdog-timeout" value="${timeout}"`)
      .replace(/<primitive [^>]*class="stonith".*?<\/primitive>/s, '')
      .replace('</nodes>', nodes);
    const found = ['FENCE_DEVICE_MISSING', 'FENCE_DEVICE_UNUSABLE'].flatMap((code) => findCode(code, facts({}, cib)));
    expect(found.length > 0 ? 'broken' : 'held').toBe(verdict);
  });
});

describe('the loss of a host', () => {
  const levels = ['db1', 'db2'].map(
    (node) => `<fencing-level id="${node}" target="${node}" index="9" devices="watchdog"/>`,
  );
  const cib = recorded
    .replace('name="stonith-enabled" value="true"', 'name="stonith-watchdog-timeout" value="20"')
    .replace('</configuration>', `<fencing-topology>${levels.join('')}</fencing-topology>$&`);
  const corosyncConf = 'quorum {\ndevice {\nnet {\nhost: db3\n}\n}\n}\n';

  it.each([
    { name: 'a watchdog level', xml: cib, node: { runsSbd: true, corosyncConf }, verdict: 'held' },
    { name: 'a level without sbd', xml: cib, node: { corosyncConf }, verdict: 'broken' },
    { name: 'a level without a third vote', xml: cib, node: { runsSbd: true }, verdict: 'broken' },
    { name: 'sbd without a level', xml: recorded, node: { runsSbd: true, corosyncConf }, verdict: 'broken' },
    {
      name: 'shared disks',
      xml: recorded.replaceAll('fence_vmware_soap', 'fence_sbd'),
      node: { runsSbd: true },
      verdict: 'held',
    },
  ])('judges $name', ({ xml, node, verdict }) => {
    const found = findCode('HOST_LOSS_WAITS', facts({ hosts: [aNode('db1', node), aNode('db2', node)] }, xml));
    expect(found.length > 0 ? 'broken' : 'held').toBe(verdict);
  });
});
