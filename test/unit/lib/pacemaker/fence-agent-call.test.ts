// The suite `stack` compares the calls with those of the real fencer. These are the cases that it cannot show.
import { expect, it } from '@jest/globals';
import type { Values } from '../../../../lib/pacemaker/cib/element.ts';
import { formatAgentInput } from '../../../../lib/pacemaker/fencing/agent-call.ts';
import { listPowerQueries } from '../../../../lib/pacemaker/fencing/device.ts';

const ask = (attributes: Values, pacemaker = '2.1.5'): readonly string[] =>
  listPowerQueries([{ id: 'pdu', agent: 'stonith:fence_apc', attributes, pacemaker }], ['db1']).map((query) =>
    formatAgentInput({ ...query, action: 'status' })
      .trim()
      .replaceAll('\n', ' '),
  );

it('asks for each plug alone', () =>
  expect(ask({ plug: '1,2' })).toEqual(['action=status nodename=db1 plug=1', 'action=status nodename=db1 plug=2']));

it('passes the machine as plug since Pacemaker 3.0.1', () =>
  expect(ask({ pcmk_host_map: 'db1:7' }, '3.0.1')).toEqual(['action=status nodename=db1 plug=7']));

it('asks for the wrong machine if an update of Pacemaker has broken the map', () =>
  expect(ask({ pcmk_host_map: 'db1:DB\\ 1' }, '3.0.2')).toEqual(['action=status nodename=db1 plug=DB\\']));

it.each([
  ['stat', 'stat'],
  ['OFF', 'status'],
  ['reboot', 'status'],
  ['monitor', 'status'],
])('with pcmk_status_action=%s, a query has the action %s', (given, action) =>
  expect(ask({ pcmk_status_action: given })).toEqual([`action=${action} nodename=db1 port=db1`]),
);
