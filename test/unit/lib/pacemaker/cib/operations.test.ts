import { expect, it } from '@jest/globals';
import { hasFailed } from '../../../../../lib/pacemaker/cib/operations.ts';
import { parseXmlDocument } from '../../../../../lib/pacemaker/cib/xml-parser.ts';

const entry = (id: string, { call = 5, code = 8, interval = 3000, at = 100 } = {}): string =>
  `<lrm_rsc_op id="pg_${id}" call-id="${call}" rc-code="${code}" interval="${interval}" last-rc-change="${at}"/>`;
const monitor = entry('monitor_3000');
const failure = (code: number): string => entry('last_failure_0', { code, at: 200 });

it.each([
  ['a monitor that succeeds', monitor, false],
  ['a monitor that fails', monitor + failure(9), true],
  ['a monitor that finds no server', failure(7) + monitor, true],
  ['a monitor that succeeds again', entry('monitor_3000', { at: 203 }) + failure(9), false],
  ['a later stop', monitor + failure(9) + entry('last_0', { call: 6, code: 0, interval: 0 }), false],
  ['a probe that finds a primary', entry('last_0', { interval: 0 }) + entry('last_failure_0', { interval: 0 }), false],
])('hasFailed with %s', (_, entries, isFailed) => {
  const xml = `<node_state><lrm><lrm_resources><lrm_resource id="pg">${entries}</lrm_resource></lrm_resources></lrm></node_state>`;
  expect(hasFailed(parseXmlDocument(xml), 'pg', ['0', '7', '8'])).toBe(isFailed);
});
