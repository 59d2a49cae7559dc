import { expect, it } from '@jest/globals';
import * as fc from 'fast-check';
import { fitsHostMap, formatHostMap, parseHostMap } from '../../../../lib/pacemaker/fencing/host-map.ts';

it.each([
  ['2.1.5', ' DB1=vm1;\n db2:1,2; stray', { db1: 'vm1', db2: '1,2' }],
  ['2.1.5', 'db1:old\tDb1:new', { db1: 'new' }],
  ['2.1.1', 'db1:DB\\ 1;db2:a:b', { db1: 'DB\\', a: 'b' }],
  ['2.1.2-4.el8-ada5c3b36e2', 'db1:DB\\ 1;db2:a:b', { db1: 'DB 1', a: 'b' }],
  ['3.0.2', 'db1:DB\\ 1;db2:a:b', { db1: 'DB\\', db2: 'a:b' }],
])('Pacemaker %s reads the host map %j', (version, text, machines) =>
  expect(Object.fromEntries(parseHostMap(text, version))).toEqual(machines),
);

const name = fc.string({ unit: fc.constantFrom(...'ab1é/(),\'" ;:=\\'.split('')), minLength: 1, maxLength: 5 });

it.each([
  ['2.0.5', /[ ;:=]/],
  ['3.0.1', /\\/],
  ['3.0.2', /[ ;]/],
])('Pacemaker %s reads back every name without %s, and the others are refused', (version, impossible) =>
  fc.assert(
    fc.property(name, name, (db1, db2) => {
      expect(fitsHostMap(db1, version)).toBe(!impossible.test(db1));
      const read = Object.fromEntries(parseHostMap(formatHostMap({ db1, db2 }, version), version));
      if (!impossible.test(db1 + db2)) expect(read).toEqual({ db1, db2 });
    }),
    { seed: 1, numRuns: 300 },
  ),
);
