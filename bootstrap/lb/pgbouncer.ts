// The configuration of PgBouncer for the clients of a region. https://www.pgbouncer.org/config.html
import type { LoadBalancerRegion } from './region.ts';

/** Returns the whole pgbouncer.ini. PgBouncer connects to the virtual IP, which is always on the primary's node. */
export function formatPgbouncerConfiguration(region: LoadBalancerRegion): string {
  const { name, vip, port, databases, poolers } = region;
  return `; Clients of region ${name}, printed by cfha lb pgbouncer.
[databases]
${databases.map((database) => `${database} = host=${vip} port=${port}`).join('\n')}

[pgbouncer]
listen_addr = *
listen_port = ${poolers?.port ?? 6432}
; One line for each role: "ROLE" "VERIFIER", with the verifier of: select rolname, rolpassword from pg_authid
auth_type = scram-sha-256
auth_file = /etc/pgbouncer/userlist.txt
${[...listAdminLines(region), ...listTlsLines(region), ...listPoolLines(region)].join('\n')}
ignore_startup_parameters = extra_float_digits
; After a failover: a dead connection ends within 8 s, and a new one is tried every second. Clients wait meanwhile.
; tcp_user_timeout stays off: it would also cut a healthy dump whose reader pauses, or a COPY that waits for a lock.
tcp_keepalive = 1
tcp_keepidle = 5
tcp_keepintvl = 1
tcp_keepcnt = 3
server_connect_timeout = 2
server_login_retry = 1
server_check_delay = 1
`;
}

function listAdminLines({ poolers }: LoadBalancerRegion): readonly string[] {
  if (poolers === undefined) return [];
  return [
    `; cfha pauses this pooler as ${poolers.user}. That user needs a line in auth_file, with the password of poolers.password.`,
    `admin_users = ${poolers.user}`,
  ];
}

function listTlsLines({ sslmode }: LoadBalancerRegion): readonly string[] {
  if (sslmode === undefined) return [];
  return [
    '; Copy the certificate of the region’s CA to this file.',
    'server_tls_ca_file = /etc/pgbouncer/ca.crt',
    `server_tls_sslmode = ${sslmode}`,
    '; The pooler’s own certificate and key, which its user must be able to read. Without a CA of your own:',
    '; openssl req -x509 -newkey rsa:3072 -nodes -days 825 -subj /CN=pgbouncer -keyout pgbouncer.key -out pgbouncer.crt',
    'client_tls_cert_file = /etc/pgbouncer/pgbouncer.crt',
    'client_tls_key_file = /etc/pgbouncer/pgbouncer.key',
    'client_tls_sslmode = require',
  ];
}

function listPoolLines({ poolers, connections = 100 }: LoadBalancerRegion): readonly string[] {
  const most = Math.max(connections, 100);
  const clients = `${describeFileLimit(most)}max_client_conn = ${most}`;
  if (poolers?.keepsSessions === false)
    return [
      '; A pause needs transaction pooling, in which LISTEN, SET and advisory locks of a session do not work. Prepared statements need',
      '; max_prepared_statements (PgBouncer 1.21), or must be off in the application: in Rails with prepared_statements: false.',
      'pool_mode = transaction',
      clients,
    ];
  return [
    '; Applications with prepared statements, advisory locks or LISTEN, such as ManageIQ, need whole sessions.',
    '; Each client then keeps a connection to the server, so a pool is as large as the server’s max_connections.',
    'pool_mode = session',
    `default_pool_size = ${connections}`,
    clients,
  ];
}

/** Each client needs a socket, and another one to the server. systemd's default allows 1024 open files. */
function describeFileLimit(clients: number): string {
  const files = 2 * clients + 100;
  return files <= 1024
    ? ''
    : `; Run systemctl edit pgbouncer, and add the lines [Service] and LimitNOFILE=${files}. Otherwise clients beyond about 500 hang.\n`;
}
