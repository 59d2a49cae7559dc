import { expect, it } from '@jest/globals';
import type { Device } from '../../../../lib/pacemaker/fencing/device.ts';
import { estimateOffSeconds } from '../../../../lib/pacemaker/fencing/power/logged-times.ts';

const line = (time: string, text: string) => `Jan 04 ${time} db1 pacemaker-fenced    [320] (f) \tnotice: ${text}`;
const request = (time: string) =>
  line(time, "Requesting that db1 perform 'reboot' action targeting db2 | for x (72s, 0s)");
const result = (time: string, code = 0) =>
  line(time, `Operation 'reboot' [91] targeting db2 using ipmi returned ${code} | call 2 from stonith_admin.88`);
const formerResult = "Operation 'reboot' [91] (call 2 from x.88) for host 'db2' with device 'ipmi' returned: 0 (OK)";
const delay = line('04:00:00.100', "Delaying 'reboot' action targeting db2 using ipmi for 15s | timeout=60s");

it.each<[string, string[], number | undefined, string?]>([
  ['a slow board', [request('04:00:00.000'), result('04:00:14.000')], 9],
  ['without the delay', [request('04:00:00.000'), delay, result('04:00:22.100')], 2],
  [
    'the slowest of two',
    [request('04:00:00.000'), result('04:00:14.000'), request('05:00:00.000'), result('05:00:03.000')],
    9,
  ],
  ['over midnight, in Pacemaker 2.0', [request('23:59:55'), line('00:00:09', formerResult)], 9],
  ['no failed fencing', [request('04:00:00.000'), result('04:00:44.000', 1)], undefined],
  ['none that another node has requested', [result('04:00:14.000')], undefined],
  ['no reboot by a hypervisor', [request('04:00:00.000'), result('04:00:14.000')], undefined, 'fence_vmware_rest'],
])('the time to cut the power: %s', (_, lines, seconds, agent = 'fence_ipmilan') =>
  expect(estimateOffSeconds(lines.join('\n'), { id: 'ipmi', agent } as Device, 1)).toBe(seconds),
);
