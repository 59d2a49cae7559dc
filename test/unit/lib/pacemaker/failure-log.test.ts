import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { formatActionResult } from '../../../../agent/stderr-summary.ts';
import { readLastLoggedFailure, parseLastFailure } from '../../../../lib/pacemaker/failure-log.ts';

const log = 'x'.repeat(200);
const printed = formatActionResult({
  exit: 'generic',
  because: { code: 'SERVER_FAILED', at: 'start', cause: `${log} (stopped waiting)` },
});

/** As pacemaker-execd logs each line that an agent writes to stderr. */
const logged = (operation: (line: string) => string) =>
  printed
    .trimEnd()
    .split('\n')
    .map((line) => `Jan 03 13:46:30.641 db1 pacemaker-execd     [2162] (log_op_output) \tinfo: ${operation(line)}`)
    .join('\n');

describe("Pacemaker's log", () => {
  it.each([
    ['2.1', (line: string) => `postgresql_start_0[345260] error output [ ${line} ]`],
    ['2.0', (line: string) => `postgresql_start_0:345260:stderr [ ${line} ]`],
  ])('of release %s tells the whole text of a reason that was cut', (_, operation) => {
    expect(printed).toContain('… cfha explain\n');
    const text = `${logged(operation)}\nJan 03 13:46:31.000 db1 pacemaker-controld [2163] (log) \tnotice: Result of start\n`;
    expect(parseLastFailure(text, 'postgresql')).toBe(
      `Jan 03 13:46:30 start: [SERVER_FAILED] the server did not start: ${log} (stopped waiting)`,
    );
    expect(parseLastFailure(text, 'other')).toBeUndefined();
  });

  it('of another resource whose name begins alike tells nothing', () => {
    const text = logged((line) => `postgresql_two_start_0[1] error output [ ${line} ]`);
    expect(parseLastFailure(text, 'postgresql')).toBeUndefined();
  });

  it('tells nothing where there is none, or a link, or a directory', () => {
    const folder = mkdtempSync('/tmp/failure-log-');
    try {
      writeFileSync(
        join(folder, 'log'),
        logged((line) => `postgresql_start_0[1] error output [ ${line} ]`),
      );
      symlinkSync(join(folder, 'log'), join(folder, 'link'));
      expect(readLastLoggedFailure('postgresql', join(folder, 'log'))).toContain('[SERVER_FAILED]');
      for (const file of [join(folder, 'link'), folder, join(folder, 'none')])
        expect(readLastLoggedFailure('postgresql', file)).toBeUndefined();
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
});
