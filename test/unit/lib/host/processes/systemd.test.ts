import { expect, it } from '@jest/globals';
import { isUnitActiveArgv } from '../../../../../lib/host/processes/systemd.ts';

// systemctl calls a unit that does not exist "inactive".
it.each(['cfha-rejoin', 'cfha-rejoin.service'])('asks systemd for the service %s by its full name', (name) => {
  expect(isUnitActiveArgv(name)).toEqual(['systemctl', 'is-active', 'cfha-rejoin.service']);
});
