import { expect, it } from '@jest/globals';
import { suggestSlotLimit } from '../../../status/judge/servers/own-server.ts';

it('the advised limit of slots leaves room for a lagging slot', () => {
  expect(suggestSlotLimit([{ retainedBytes: null }])).toBe('4GB');
  expect(suggestSlotLimit([{ retainedBytes: 0 }, { retainedBytes: 4.2 * 2 ** 30 }])).toBe('9GB');
});
