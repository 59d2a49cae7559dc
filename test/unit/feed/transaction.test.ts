import { expect, it } from '@jest/globals';
import { parseRowChanges, type Message } from '../../../feed/rules/transaction.ts';

/** Recorded from PostgreSQL 15: changes of vms (id, name) and t (name, id), without the commit. */
const recorded = `42000000000153099800030662aa50c3dc000002d5
52000040007075626c696300766d73006400020169640000000014ffffffff006e616d650000000019ffffffff
49000040004e0002740000000e3130303030303030303030303031740000000161
55000040004e0002740000000e3130303030303030303030303031740000000162
52000040077075626c6963007400640002006e616d650000000019ffffffff0169640000000014ffffffff
49000040074e0002740000002878787878787878787878787878787878787878787878787878787878787878787878787878787878740000000137
55000040074b00026e7400000001374e000274000000016e740000000138
44000040004b0002740000000e31303030303030303030303030316e
5400000002000000400000004007`;

const messages = recorded
  .split('\n')
  .map((content): Message => ({ kind: String.fromCharCode(parseInt(content.slice(0, 2), 16)), content }));

const format = (all: readonly Message[]): readonly string[] =>
  parseRowChanges(all).map(({ kind, table, id }) => `${kind} ${table} ${id ?? '-'}`);

it('reads table and ID of each change, wherever the column id is', () =>
  expect(format(messages)).toEqual([
    'insert vms 10000000000001',
    'update vms 10000000000001',
    'insert t 7',
    'update t 7',
    'delete vms 10000000000001',
    'truncate vms -',
    'truncate t -',
  ]));

it('reads a change whose end is missing, and one of an unknown table', () => {
  const cut = messages.map(({ kind, content }) => ({ kind, content: kind === 'I' ? content.slice(0, 40) : content }));
  expect(format(cut)[0]).toBe('insert vms -');
  expect(format([{ kind: 'I', content: '49000040004e0001740000000161' }])).toEqual(['insert unknown -']);
});
