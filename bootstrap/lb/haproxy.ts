// The configuration of HAProxy for the clients of a region. https://docs.haproxy.org/2.6/configuration.html
import { lagLimits } from '../../lib/postgres/lag-limits.ts';
import { megabyte } from '../../lib/units/size.ts';
import type { LoadBalancerRegion } from './region.ts';

/**
 * Returns the whole haproxy.cfg. The file has one listener for writers, one for readers, and one for ManageIQ's web
 * interface if the region has appliances.
 */
export function formatHaproxyConfiguration(region: LoadBalancerRegion): string {
  const { name, appliances, port } = region;
  const ui = appliances.map((address, n) => `  server ui${n + 1} ${bracketIpv6Address(address)}:443 check`);
  return `# Clients of region ${name}, printed by cfha lb haproxy. Every node needs the endpoint: cfha serve --install
# With SELinux, HAProxy may use these ports only after: setsebool -P haproxy_connect_any on
defaults
  mode tcp
  option clitcpka
  option srvtcpka
  timeout connect 2s
  timeout client 24h
  timeout server 24h

# Writers: the only server that has just committed a write. Connections to a former primary are closed.
listen ${name}_primary
  bind :${port}
${formatCheckAndServerLines(region, '/primary')}

# Readers: every server that lacks at most ${lagLimits.readers / megabyte} MB. To keep them off the primary, write /replica instead of /read-only.
listen ${name}_readers
  bind :${port + 1}
  balance leastconn
${formatCheckAndServerLines(region, `/read-only?lag=${lagLimits.readers / megabyte}MB`)}
${ui.length === 0 ? '' : formatWebUiListener(name, ui)}`;
}

const tlsCheckOptions = ' check-ssl verify required ca-file /etc/haproxy/cfha-ca.pem';
const checkOptionsByTlsMode = {
  none: '',
  server: tlsCheckOptions,
  both: `${tlsCheckOptions} crt /etc/haproxy/cfha-client.pem`,
} as const;

function formatCheckAndServerLines(
  { nodes, port, healthPort, healthTls = 'none' }: LoadBalancerRegion,
  path: string,
): string {
  return [
    `  option httpchk OPTIONS ${path}`,
    '  http-check expect status 200',
    '  timeout check 1s',
    `  default-server inter 500ms fastinter 250ms downinter 200ms fall 3 rise 1 on-marked-down shutdown-sessions${checkOptionsByTlsMode[healthTls]}`,
    ...nodes.map(
      ({ name, address }) => `  server ${name} ${bracketIpv6Address(address)}:${port} check port ${healthPort}`,
    ),
  ].join('\n');
}

function formatWebUiListener(name: string, servers: readonly string[]): string {
  return `
# The user interface. A browser stays on one appliance; with session_store: sql, its login is valid on the others, too.
listen ${name}_ui
  bind :443
  balance source
  hash-type consistent
  option httpchk GET /ping
  http-check expect status 200
  timeout check 5s
  default-server inter 2s fall 3 rise 2 check-ssl verify none on-marked-down shutdown-sessions
${servers.join('\n')}
`;
}

const bracketIpv6Address = (address: string): string => (address.includes(':') ? `[${address}]` : address);
