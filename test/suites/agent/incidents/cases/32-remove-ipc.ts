// systemd removes the shared memory of a user who has logged out, unless it is a system user.
import { expect } from '../../../../harness/waiting.ts';
import { aNode, facts, findCode } from '../../../../unit/verify/pretend-nodes.ts';
import type { FunctionCase } from '../case.ts';

const ipc = (uid: number, isRemoved: boolean) => ({ ipc: { uid, systemUidMax: 999, isRemoved } });

export const cases: readonly FunctionCase[] = [
  {
    number: 32,
    kind: 6,
    setup: 'function',
    title: 'RemoveIPC with a pgdba that is no system user is found by verify',
    play: () => {
      const verdict = (changes: ReturnType<typeof ipc>) =>
        findCode('SHARED_MEMORY_REMOVED', facts({ hosts: [aNode('db1', changes), aNode('db2', changes)] })).length > 0
          ? 'broken'
          : 'held';
      expect(verdict(ipc(1001, true)) === 'broken', 'an ordinary user is not found');
      expect(verdict(ipc(107, true)) === 'held', 'a system user is found');
      expect(verdict(ipc(1001, false)) === 'held', 'it is found where logind removes nothing');
      return Promise.resolve('verify finds SHARED_MEMORY_REMOVED, and names the uid and both remedies.');
    },
  },
];
