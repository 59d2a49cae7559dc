import { describe, expect, it } from '@jest/globals';
import { pairCheckFaults, regionCheckFaults } from '../../../cli/codes/check-faults.ts';
import { documentedMessages } from '../../../cli/message-list.ts';
import { explainCode, formatPlainText } from '../../../explain/documented-message.ts';
import { pairChecks } from '../../../verify/sites/checks.ts';
import { staticChecks } from '../../../verify/static/checks.ts';

function explain(word: string, json = false): { code: number | undefined; out: string; err: string } {
  const printed = { out: '', err: '' };
  const code = explainCode(
    word,
    { json, messages: documentedMessages },
    { out: (text) => void (printed.out += text), err: (text) => void (printed.err += text) },
  );
  return { code, ...printed };
}

describe('cfha explain CODE', () => {
  it('prints the text of a message, what to do and its runbook', () => {
    expect(explain('LOCKED')).toEqual({
      code: 0,
      err: '',
      out: `LOCKED, a message of the agent

Text:        former primary: <because>. The start is refused: the agent cannot prove that the current primary has all WAL of this node. The lock is <file>
What to do:  See A former primary does not start (docs/troubleshoot/operations.md#a-former-primary-does-not-start).
Runbook:     docs/messages.md#LOCKED
See also:    FORMER_PRIMARY_LOCKED (cfha status), LOCK (cfha verify)
`,
    });
    expect(explain('[LOCKED]')).toEqual(explain('LOCKED'));
  });

  it('prints the messages of bootstrap and of the checks, too', () => {
    expect(explain('UNREACHABLE').out).toContain('ssh failed: <because>');
    expect(explain('NEEDRESTART').out).toMatch(/a message of cfha verify\n\nText: +needrestart may restart /);
  });

  it('has a sentence for the fault of each check: cli/codes/check-faults.ts', () => {
    expect(Object.keys(regionCheckFaults).toSorted()).toEqual(staticChecks.map(({ code }) => code).toSorted());
    expect(Object.keys(pairCheckFaults).toSorted()).toEqual(pairChecks.map(({ code }) => code).toSorted());
  });

  it('leaves no part of a command out of a remedy', () => {
    expect(documentedMessages.filter(({ remedy }) => /[ =;]…/.test(remedy))).toEqual([]);
  });

  it.each([
    ['PRIMARY', ['cfha verify', 'the health endpoint']],
    ['SLOT_LOST', ['cfha status', 'cfha feed init']],
    ['CLOCKS', ['cfha verify', 'cfha sites verify']],
    ['PREPARED_OLD', ['cfha maintain-tables']],
  ])('prints every meaning of %s', (code, programs) => {
    expect(explain(code).out.match(/(?<=, a message of ).*/g)).toEqual(programs);
  });

  it('gives each meaning its own runbook and related codes', () => {
    const [ofStatus, ofBootstrap] = explain('FENCING_FAILED').out.split('a message of cfha bootstrap');
    expect(ofStatus).toContain('docs/messages.md#FENCING_FAILED\n\n');
    expect(ofBootstrap).toContain('docs/messages.md#FENCING_FAILED-bootstrap\nSee also:    FENCE_DEVICE_FAILED');
  });

  it('prints JSON', () => {
    expect(JSON.parse(explain('LOCKED', true).out)).toMatchObject({
      code: 'LOCKED',
      messages: [{ program: 'the agent', page: 'docs/messages.md' }],
    });
  });

  it('names the nearest code for a misspelt one', () => {
    expect(explain('LOKED')).toMatchObject({ code: 2, out: '', err: expect.stringContaining('cfha explain LOCKED') });
  });

  it.each(['postgresql', 'locked', 'PG', 'DB', 'PGSQL', 'VMDB-PRODUCTION'])(
    'takes %s for the ID of a resource',
    (word) => {
      expect(explain(word)).toEqual({ code: undefined, out: '', err: '' });
    },
  );
});

describe('the text for a terminal', () => {
  it.each([
    ['Run `cfha status`.', 'Run cfha status.'],
    [
      'See [the way back](troubleshoot/operations.md#back).',
      'See the way back (docs/troubleshoot/operations.md#back).',
    ],
    ['([parameters.md](reference/parameters.md))', '(docs/reference/parameters.md)'],
  ])('%s', (markdown, text) => expect(formatPlainText(markdown)).toBe(text));
});
