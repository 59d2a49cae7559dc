// The configuration of PgBouncer for the clients of a region. https://www.pgbouncer.org/config.html
import type { LoadBalancerRegion } from './region.ts';

/** Returns the whole pgbouncer.ini. PgBouncer connects to the virtual IP, which is always on the primary's node. */
export function formatPgbouncerConfiguration({ name, vip, port, databases }: LoadBalancerRegion): string {
  return `; Clients of region ${name}, printed by cfha lb pgbouncer.
[databases]
${databases.map((database) => `${database} = host=${vip} port=${port}`).join('\n')}

[pgbouncer]
listen_addr = *
listen_port = 6432
; One line for each role: "ROLE" "VERIFIER", with the verifier of: select rolname, rolpassword from pg_authid
auth_type = scram-sha-256
auth_file = /etc/pgbouncer/userlist.txt
; Applications with prepared statements, advisory locks or LISTEN, such as ManageIQ, need whole sessions.
pool_mode = session
ignore_startup_parameters = extra_float_digits
; After a failover: a dead connection ends after 5 s, and a new one is tried every second. Clients wait meanwhile.
tcp_keepalive = 1
tcp_keepidle = 5
tcp_keepintvl = 1
tcp_keepcnt = 3
tcp_user_timeout = 5000
server_connect_timeout = 2
server_login_retry = 1
server_check_delay = 1
`;
}
