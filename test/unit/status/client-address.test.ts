import { expect, it } from '@jest/globals';
import { parseCibFacts } from '../../../status/facts/cib-facts.ts';
import { recorded } from '../verify/pretend-nodes.ts';

it.each([
  ['pgvip-2', '10.77.0.100'],
  ['clients', '10.77.0.200'],
])('with a second address %s beside the primary, the clients use %s', (id, address) => {
  const attributes = '<instance_attributes id="a"><nvpair id="b" name="ip" value="10.77.0.200"/></instance_attributes>';
  const xml = recorded
    .replace('</resources>', `<primitive id="${id}" type="IPaddr2">${attributes}</primitive>$&`)
    .replace(
      '</constraints>',
      `<rsc_colocation id="c" rsc="${id}" with-rsc="postgresql-clone" with-rsc-role="Promoted"/>$&`,
    );
  expect(parseCibFacts(xml, undefined).view.vip?.address).toBe(address);
});
