import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { listAgentSettingFindings, listTimeoutFindings } from '../../../../bootstrap/preflight/findings/agent.ts';
import { aContext, aSpec } from '../pretend-hosts.ts';
import { factsOf } from '../../../harness/bootstrap/look.ts';

const { postgres } = aSpec();
const recorded = readFileSync(join(import.meta.dirname, '../../../recordings/cibadmin/2.1.5/region.xml'), 'utf8');
const factsWith = (cib: string) => ({ hosts: { db1: factsOf({ cib }) } });
const withStart = (timeout: string) =>
  recorded.replace(/(<op [^>]*name="start"[^>]*)timeout="60s"/, `$1timeout="${timeout}"`);
const withDuration = (milliseconds: number) =>
  recorded.replaceAll(
    /(<lrm_rsc_op id="postgresql_last_0"[^>]*operation=")\w+("[^>]*)exec-time="\d+"/g,
    `$1start$2exec-time="${String(milliseconds)}"`,
  );

describe('the keys of the agent', () => {
  it.each([
    ['without timeouts are right', {}, []],
    ['with safe timeouts are right', { agent: { timeouts: { start: 60, monitor: 30 } } }, []],
    [
      'with short timeouts',
      { agent: { timeouts: { start: 59, monitor: 29 } } },
      [
        { code: 'TIMEOUT_SHORT', operation: 'start', seconds: 59, required: 60 },
        { code: 'TIMEOUT_SHORT', operation: 'monitor', seconds: 29, required: 30 },
      ],
    ],
    [
      'under their former name',
      { postgres: { ...postgres, parameters: {} } },
      [{ code: 'KEY_RENAMED', former: 'postgres.parameters', present: 'agent.parameters' }],
    ],
  ])('%s', (_, changes, expected) => {
    expect(listAgentSettingFindings(aSpec(changes))).toEqual(expected);
  });
});

describe('the timeouts of a running region', () => {
  it('as the file has them are no finding', () => {
    expect(listTimeoutFindings(aContext(), factsWith(recorded))).toEqual([]);
  });

  it('that are longer are reported, unless the file sets them', () => {
    const longer = factsWith(withStart('15min'));
    expect(listTimeoutFindings(aContext(), longer)).toEqual([
      { code: 'TIMEOUT_LONGER', operation: 'start', found: '900 s', seconds: 900 },
    ]);
    expect(listTimeoutFindings(aContext(aSpec({ agent: { timeouts: { start: 90 } } })), longer)).toEqual([]);
  });

  it('that an operation nearly reached are reported with a longer one', () => {
    const found = listTimeoutFindings(aContext(), factsWith(withDuration(48_200)));
    expect(found).toContainEqual({
      code: 'TIMEOUT_TIGHT',
      host: 'db1',
      operation: 'start',
      took: 48,
      seconds: 60,
      advised: 150,
    });
    expect(listTimeoutFindings(aContext(), factsWith(withDuration(29_000)))).toEqual([]);
  });
});
