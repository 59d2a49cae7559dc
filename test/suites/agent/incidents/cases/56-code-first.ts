// The code of a reason, of which Pacemaker keeps the first 127 bytes.
import {
  formatExitReason,
  maxExitReasonBytes,
  reasons,
  formatReason,
  type Reason,
} from '../../../../../agent/reasons.ts';
import { parseExitReason } from '../../../../../status/facts/exit-reason.ts';
import { expect } from '../../../../harness/waiting.ts';
import type { FunctionCase } from '../case.ts';

const long: Reason = {
  code: 'HANDOVER_INCOMPLETE',
  node: 'a-node-with-a-long-name',
  end: '0000000003102090',
  position: '00000000030F54D0',
};

export const cases: readonly FunctionCase[] = [
  {
    number: 56,
    kind: 10,
    setup: 'function',
    title: 'the code comes first, and cfha reads it there',
    play: () => {
      const cut = formatExitReason(long);
      expect(
        formatReason(long).length > maxExitReasonBytes && cut.startsWith('[HANDOVER_INCOMPLETE] '),
        `it is kept as ${cut}`,
      );
      for (const code of Object.keys(reasons))
        expect(parseExitReason(`[${code}] words`).code === code, `${code} is not read at the beginning`);
      return Promise.resolve(cut);
    },
  },
];
