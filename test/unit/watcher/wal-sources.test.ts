import { expect, it } from '@jest/globals';
import { judgeSources } from '../../../watcher/act/unsent-wal/sources.ts';

it('a node is a source from its first answer until it has failed for 30 s, and stays one while it is offline', () => {
  let state = judgeSources({ sources: [], failures: new Map() }, new Map([['db1', 'refused']]), 0);
  const after = (seconds: number, ...answers: [string, string | undefined][]) => {
    state = judgeSources(state, new Map(answers), 1000 * seconds);
    return [state.sources, state.unreachable];
  };
  expect(after(5, ['db1', 'refused'])).toEqual([[], {}]);
  expect(after(10, ['db1', undefined])).toEqual([['db1'], {}]);
  expect(after(70)).toEqual([['db1'], {}]);
  expect(after(130, ['db1', 'no answer'])).toEqual([['db1'], {}]);
  expect(after(160, ['db1', 'no answer'])).toEqual([[], { db1: 'no answer' }]);
});
