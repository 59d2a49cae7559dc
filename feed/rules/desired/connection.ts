// Compares a subscription's connection with that of the feed file. ManageIQ's interface saves only host, port,
// database, user and password.
import { requireAuthByMethod } from '../../../lib/postgres/client/authentication.ts';
import type { Conninfo } from '../../../lib/postgres/client/conninfo.ts';

/** The connection options with which the global server notices a failover of the region within seconds. */
export const failoverDetectionOptions = {
  // After a failover the virtual IP is on another node. That node resets the old connection when the first keepalive
  // arrives.
  connect_timeout: '5',
  keepalives_idle: '2',
  keepalives_interval: '2',
  keepalives_count: '5',
  // TCP sends no keepalive while a packet is unacknowledged, and doubles the pause before each retransmission. This
  // timeout ends a connection whose packets stay unacknowledged.
  tcp_user_timeout: '8000',
} as const;

const tlsModes = ['disable', 'allow', 'prefer', 'require', 'verify-ca', 'verify-full'];

const rankTls = ({ sslmode = 'prefer' }: Conninfo): number => tlsModes.indexOf(sslmode);

/** True if the feed file has got `password_auth: md5` after the subscription was created. */
const lacksMd5 = (present: Conninfo, wanted: Conninfo): boolean =>
  present['require_auth'] === requireAuthByMethod['scram-sha-256'] &&
  wanted['require_auth'] === requireAuthByMethod.md5;

/** Returns the options to add. An administrator's own keepalives, password and stricter TLS stay. */
export function findMissingOptions(present: Conninfo, wanted: Conninfo): Conninfo {
  const lacks = (pattern: RegExp): boolean => !Object.keys(present).some((key) => pattern.test(key));
  const keys = [
    ...(lacks(/^keepalives/) ? Object.keys(failoverDetectionOptions) : []),
    ...(rankTls(present) < rankTls(wanted) ? ['sslmode', 'sslrootcert'] : []),
    ...(lacksMd5(present, wanted) ? ['require_auth'] : []),
    ...(lacks(/^pass(word|file)$/) && present['user'] === wanted['user'] ? ['passfile'] : []),
  ];
  return Object.fromEntries(Object.entries(wanted).filter(([key]) => keys.includes(key)));
}
