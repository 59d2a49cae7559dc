// Generates the keepalived configuration for two HAProxy hosts. The hosts share an IP address, which moves to a host
// whose HAProxy runs. See keepalived.conf(5).

export type KeepalivedOptions = {
  readonly region: string;
  /** The address with its prefix length, such as `10.0.0.50/24`. */
  readonly address: string;
  readonly device: string;
};

/** Returns the whole keepalived.conf, which is the same on both hosts. */
export function formatKeepalivedConfiguration({ region, address, device }: KeepalivedOptions): string {
  return `# The address of two hosts with HAProxy for region ${region}, printed by cfha lb keepalived. The file is the same on both.
global_defs {
  enable_script_security
  script_user root
}

vrrp_script haproxy {
  # SELinux lets keepalived send the signal 0, but not run systemctl.
  script "/usr/bin/pkill -0 -x haproxy"
  interval 1
  timeout 2
  fall 2
  rise 1
}

vrrp_instance ${region} {
  state BACKUP
  nopreempt
  interface ${device}
  # Another number from 1 to 255 if another pair in this network has the same one.
  virtual_router_id ${deriveRouterId(address)}
  priority 100
  advert_int 1
  virtual_ipaddress {
    ${address}
  }
  track_script {
    haproxy
  }
}
`;
}

/**
 * Returns a VRRP router ID from 1 to 255. The ID is derived from the last part of the address, so that two shared
 * addresses in one network usually get different IDs.
 */
function deriveRouterId(address: string): number {
  const [host = ''] = address.split('/');
  const last = host.includes(':') ? parseInt(host.split(':').at(-1) ?? '', 16) : Number(host.split('.').at(-1));
  return (Number.isNaN(last) ? 0 : last) % 255 || 255;
}
