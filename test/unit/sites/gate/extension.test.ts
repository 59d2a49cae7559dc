import { expect, it } from '@jest/globals';
import { createGrantApplier } from '../../../../sites/gate/extension.ts';

it('the latest grant that arrives during a slow nft is applied right after it', async () => {
  const applied: number[] = [];
  const nft = Promise.withResolvers<undefined>();
  const apply = createGrantApplier((readGrantedMs) => {
    applied.push(readGrantedMs());
    return nft.promise;
  });
  const calls = [1000, 1500, 1250, undefined].map((untilMs) => apply(untilMs));
  nft.resolve(undefined);
  await Promise.all(calls);
  expect(applied).toEqual([1000, 1500]);
});
