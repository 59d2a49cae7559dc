import { expect, it } from '@jest/globals';
import type { FenceEvent } from '../../../lib/pacemaker/fencing/history.ts';
import { listUnfinishedReboots } from '../../../watcher/act/fencing/power-on.ts';

const nowMs = 1_000_000;
const aFencing = (changes: Partial<FenceEvent> = {}): FenceEvent => ({
  action: 'reboot',
  target: 'db2',
  status: 'success',
  endedMs: nowMs - 100,
  client: 'pacemaker-controld.7',
  origin: 'db3',
  delegate: 'db1',
  ...changes,
});

it.each<[string, readonly FenceEvent[], readonly string[]]>([
  ['a reboot that this node has executed', [aFencing()], ['db2']],
  ['two merged requests', [aFencing(), aFencing({ client: 'stonith_admin' })], ['db2']],
  ['reboots of two nodes', [aFencing(), aFencing({ target: 'db3' })], ['db2', 'db3']],
  ['a failed attempt to switch on', [aFencing(), aFencing({ action: 'on', status: 'failed' })], ['db2']],
  ['a completed reboot', [aFencing(), aFencing({ action: 'on' })], []],
  ['an order to stay off', [aFencing(), aFencing({ action: 'off' })], []],
  ['another fencing that is under way', [aFencing(), aFencing({ status: 'pending', endedMs: undefined })], []],
  ['a failed reboot', [aFencing({ status: 'failed' })], []],
  ['a reboot that another node has done', [aFencing({ delegate: 'db3' })], []],
  ['the confirmation of an administrator', [aFencing({ delegate: 'a human' })], []],
  ['a reboot of ten minutes ago', [aFencing({ endedMs: nowMs - 600_000 })], []],
])('after %s, the watcher switches the right machines on', (_, events, nodes) =>
  expect(listUnfinishedReboots(events, 'db1', nowMs)).toEqual(nodes),
);
