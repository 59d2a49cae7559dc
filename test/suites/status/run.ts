// What monitoring, balancers and colleagues see of a region: provoked states, history, events, reports, clients, a
// fleet.
import { installPackages } from '../../harness/suite/debian-packages.ts';
import { onTestbed } from '../../harness/suite/on-testbed.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { balancerCases } from './balancers.ts';
import { encryptedCase } from './encrypted.ts';
import { fleetCase } from './fleet.ts';
import { changesCase } from './from-admin/changes.ts';
import { jobsCase } from './from-admin/jobs.ts';
import { recoveryCase } from './from-admin/recovery.ts';
import { patroniCase } from './patroni.ts';
import { stateCases } from './provoked.ts';
import { recordCases } from './records.ts';

await runSuite({
  cases: [
    encryptedCase,
    ...recordCases,
    ...stateCases,
    patroniCase,
    ...balancerCases,
    changesCase,
    jobsCase,
    recoveryCase,
    fleetCase,
  ],
  play: (cases, options) => {
    installPackages({ prometheus: '/usr/bin/prometheus', haproxy: '/usr/sbin/haproxy', curl: '/usr/bin/curl' });
    return onTestbed()(cases, options);
  },
});
