import { expect, it } from '@jest/globals';
import { listLocationConstraints } from '../../../../../lib/pacemaker/cib/location-constraints.ts';
import { parseXmlDocument } from '../../../../../lib/pacemaker/cib/xml-parser.ts';

it.each([
  ['and', '2030-01-01 12:59:00 +01:00', false],
  ['and', '2030-01-01 12:01:00Z', true],
  ['and', '2030-W01-1', true],
  ['or', '2030-01-01 11:00:00Z', true],
])('at noon, a ban of a node %s until %s holds: %s', (operator, end, holds) => {
  const constraints = parseXmlDocument(`<constraints><rsc_location id="ban" rsc="pg-clone">
    <rule score="-INFINITY" boolean-op="${operator}">
      <expression attribute="#uname" operation="eq" value="db2"/><date_expression operation="lt" end="${end}"/>
    </rule></rsc_location></constraints>`);
  expect(listLocationConstraints(constraints, 'pg-clone', Date.parse('2030-01-01T12:00Z'))).toEqual([
    { id: 'ban', node: 'db2', avoids: holds, bans: holds },
  ]);
});
