// cfha serve with real servers, as traffic managers ask it.
import { endSite, makeSite } from '../../harness/health/site.ts';
import { onServers } from '../../harness/suite/on-servers.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { alerting } from './alerts.ts';
import { balancerConfigurations, throughPgbouncer } from './balancers.ts';
import { behindHaproxy } from './haproxy.ts';
import { tests } from './tests.ts';
import { encrypted } from './tls.ts';
import { ownServer } from './own-server.ts';
import { pausedServer } from './paused-server.ts';

await runSuite({
  cases: [
    ...tests,
    ownServer,
    pausedServer,
    encrypted,
    behindHaproxy,
    alerting,
    balancerConfigurations,
    throughPgbouncer,
  ],
  play: onServers({
    prefix: '/var/tmp/cfs-',
    packages: {
      haproxy: '/usr/sbin/haproxy',
      keepalived: '/usr/sbin/keepalived',
      pgbouncer: '/usr/sbin/pgbouncer',
      prometheus: '/usr/bin/promtool',
    },
    // The tests measure times, and each blocks this process while it runs a program or removes its servers.
    jobs: 1,
    open: (rig, n) => makeSite(rig, `t${n}`),
    close: endSite,
  }),
});
