import { expect, it } from '@jest/globals';
import { classifyFindings } from '../../../../bootstrap/preflight/classified-findings.ts';

it('an accepted note is hidden, but an error blocks even if its code is accepted', () => {
  const findings = [{ code: 'SUPPORT_AGENT' }, { code: 'SUPPORT_MIGRATION' }, { code: 'NOT_BUILT' }] as const;
  expect(classifyFindings(findings, ['SUPPORT_AGENT', 'NOT_BUILT'])).toEqual({
    blocking: [{ code: 'NOT_BUILT' }],
    accepted: [],
    notes: [{ code: 'SUPPORT_MIGRATION' }],
  });
});
