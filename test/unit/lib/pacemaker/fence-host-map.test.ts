import { expect, it } from '@jest/globals';
import { formatHostMap, parseHostMap } from '../../../../lib/pacemaker/fencing/host-map.ts';

it.each(['db1:vm1;db2:1,2', 'db1=vm1 db2=1,2', ' db1:vm1;\n db2:1,2; '])(
  'reads the host map %j as Pacemaker does',
  (text) =>
    expect([...parseHostMap(text)]).toEqual([
      ['db1', 'vm1'],
      ['db2', '1,2'],
    ]),
);

it('reads what it writes', () => {
  const machines = { db1: 'vm1', db2: 'ESX=2' };
  expect(Object.fromEntries(parseHostMap(formatHostMap(machines)))).toEqual(machines);
});
