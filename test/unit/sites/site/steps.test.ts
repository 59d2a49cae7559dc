import { expect, it } from '@jest/globals';
import type { Site } from '../../../../sites/config/site.ts';
import { takeSteps } from '../../../../sites/site/steps.ts';

it('opens no gate on a decision that a long step has outdated', async () => {
  let nowMs = 0;
  const taken = takeSteps([{ do: 'wait', ms: 0 }, { do: 'open gate' }], {} as Site, () => nowMs);
  nowMs = 600_000;
  await expect(taken).rejects.toThrow('The gate stays closed');
});
