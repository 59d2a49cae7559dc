import { describe, expect, it } from '@jest/globals';
import { hostLossCheck } from '../../../verify/static/checks/host-loss.ts';
import { regionDrills } from '../../../verify/region/drills/order.ts';
import { calculateGapLimits } from '../../../verify/region/gap-limits.ts';
import { judgeStaticChecks } from '../../../verify/static/checks.ts';
import { aBaseline, aNode, facts, recorded } from './pretend-nodes.ts';

describe('a region with fence_sbd', () => {
  const found = facts({}, recorded.replaceAll('fence_vmware_soap', 'fence_sbd'));
  const baseline = aBaseline(found);
  const findDrill = (wanted: string) => regionDrills.find(({ name }) => name === wanted);

  it('has no drill that switches a node off, because sbd cannot switch it on', () => {
    expect(findDrill('power')?.refuse?.(baseline)).toMatch(/switches its power/);
    expect(JSON.stringify(findDrill('fence')?.steps(baseline))).toMatch(/^(?!.*poweroff).*stonith_admin --reboot/);
  });

  it('may need longer for the loss of a node', () => {
    const { cib, nodes } = facts();
    expect(calculateGapLimits(found.cib, nodes).nodeLoss).toBeGreaterThan(calculateGapLimits(cib, nodes).nodeLoss);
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
    expect(judgeStaticChecks(facts({}, cib)).find(({ code }) => code === 'FENCING_EVERY_NODE')?.verdict).toBe(verdict);
  });
});

describe('the check HOST_LOSS', () => {
  const levels = ['db1', 'db2'].map(
    (node) => `<fencing-level id="${node}" target="${node}" index="9" devices="watchdog"/>`,
  );
  const cib = recorded
    .replace('name="stonith-enabled" value="true"', 'name="stonith-watchdog-timeout" value="20"')
    .replace('</configuration>', `<fencing-topology>${levels.join('')}</fencing-topology>$&`);
  const corosync = { 'quorum.device.model': 'net' };

  it.each([
    { name: 'a watchdog level', xml: cib, node: { runsSbd: true, corosync }, verdict: 'held' },
    { name: 'a level without sbd', xml: cib, node: { corosync }, verdict: 'broken' },
    { name: 'a level without a third vote', xml: cib, node: { runsSbd: true }, verdict: 'broken' },
    { name: 'sbd without a level', xml: recorded, node: { runsSbd: true, corosync }, verdict: 'broken' },
    {
      name: 'shared disks',
      xml: recorded.replaceAll('fence_vmware_soap', 'fence_sbd'),
      node: { runsSbd: true },
      verdict: 'held',
    },
  ])('judges $name', ({ xml, node, verdict }) =>
    expect(hostLossCheck.judge(facts({ nodes: [aNode('db1', node), aNode('db2', node)] }, xml)).verdict).toBe(verdict),
  );
});
