import { expect, it } from '@jest/globals';
import { summariseAgentError } from '../../../../lib/pacemaker/fencing/agent-error.ts';

it('names the error of net-snmp, also at its first call on a host', () => {
  const stderr =
    '2027-01-04 04:13:01,112 ERROR: Returned 1: Created directory: /var/lib/snmp/cert_indexes\nsnmpwalk: Timeout\n';
  expect(summariseAgentError(stderr, [])).toBe('Returned 1: snmpwalk: Timeout');
});
