// The keys of the regions that each release builds for the recordings. Together they make a release write every file
// that it knows.
const password = { env: 'PASSWORD' };
const clients = ['10.77.0.0/24'];
const nodes = [
  { name: 'db1', address: '10.77.0.11' },
  { name: 'db2', address: '10.77.0.12' },
];
const fencing = {
  agent: 'fence_vmware_soap',
  options: { ip: '10.77.0.1', username: 'cfha', ssl_insecure: 1 },
  password,
  hosts: { db1: 'vm1', db2: 'vm2' },
};
const replication = { user: 'replicator', password };
const postgres = { replication, database: { name: 'shop', owner: 'shop', password }, clients };
const plain = { region: 'dc1', nodes, vip: { address: '10.77.0.100', prefix: 24 }, fencing, postgres };

export const regionKeys = {
  plain,
  provisioned: {
    ...plain,
    nodes: nodes.map((node) => ({
      ...node,
      second_address: node.address.replace('.77.', '.78.'),
      routes: [{ to: '10.90.0.0/24', via: '10.77.0.1' }],
    })),
    firewall: { program: 'nftables', administrators: ['10.1.0.0/24'] },
    storage: { device: '/dev/sdb' },
    postgres: {
      ...postgres,
      replication: { ...replication, vip: { address: '10.78.0.100', prefix: 24 } },
      archive: { directory: '/mnt/wal', mount: { from: 'filer:/wal' }, keep_days: 5 },
      log: { rotate: 'logrotate' },
    },
  },
  three: {
    ...plain,
    nodes: [...nodes, { name: 'db3', address: '10.77.0.13' }],
    firewall: { program: 'iptables' },
    fencing: { ...fencing, hosts: { ...fencing.hosts, db3: 'vm3' } },
    postgres: {
      ...postgres,
      replication: { ...replication, mode: 'sync', synchronous_standbys: 1 },
      parameters: { rejoin: 'clone' },
    },
  },
  arbitrated: {
    ...plain,
    vip: { ...plain.vip, more: [{ address: '10.80.0.100', prefix: 24 }] },
    quorum: { host: 'arbiter', address: '10.77.0.9', password },
    firewall: { program: 'firewalld' },
    fencing: { devices: [1, 2].map((level) => ({ name: `vcenter${String(level)}`, level, ...fencing })) },
    postgres: {
      ...postgres,
      archive: { archive_command: "/usr/bin/wal-g wal-push '%p'", restore_command: '/usr/bin/wal-g wal-fetch %f %p' },
    },
  },
  operated: {
    ...plain,
    cluster: { failover: 'fast' },
    firewall: { program: 'nftables' },
    fencing: { ...fencing, power_on: 'watcher' },
    monitoring: { allow: clients },
    backup: {},
    maintenance: {},
    scan: {},
    poolers: { addresses: ['10.77.0.30'], user: 'pgbouncer', password },
    postgres: {
      ...postgres,
      version: 17,
      application: 'manageiq',
      replication: { ...replication, logical_slots: 'synchronised' },
      archive: { directory: '/mnt/wal' },
      settings: {
        work_mem: '8MB',
        jit: false,
        random_page_cost: 1.1,
        search_path: '"$user", public',
        max_wal_senders: 12,
      },
      access: [{ database: 'shop', role: 'shop', address: '10.2.0.0/24' }],
    },
  },
  encrypted: {
    ...plain,
    nodes: nodes.map(({ name, address }) => ({ name, address: address.replace('10.77.0.', 'fd77::') })),
    vip: { address: 'fd77::100', prefix: 64 },
    tls: { issue: 'internal' },
    firewall: { program: 'iptables' },
    cluster: { failover: 'safe', token: 5000 },
    postgres: { ...postgres, clients: ['fd77::/64'] },
  },
  disks: {
    ...plain,
    fencing: { sbd: { disks: ['/dev/disk/by-id/wwn-0x1'] } },
    postgres: { ...postgres, log: { rotate: 'logrotate', group: 'adm', syslog: 'local0' } },
  },
  offSite: {
    ...plain,
    nodes: [...nodes, { name: 'db3', address: '10.77.0.13', role: 'reader', replay_delay: '4h' }],
    fencing: { ...fencing, hosts: { ...fencing.hosts, db3: 'vm3' } },
    vip: { ...plain.vip, readers: { address: '10.77.0.101', max_lag: '30s' } },
    backup: { repository: { directory: '/mnt/backups', key: password, keep_days: 14 } },
  },
  compressed: {
    ...plain,
    backup: {},
    postgres: { ...postgres, archive: { directory: '/mnt/wal', compression: 'zstd' } },
  },
  strict: { ...plain, postgres: { ...postgres, replication: { ...replication, strict: true } } },
  asynchronous: {
    ...plain,
    tls: 'none',
    postgres: { ...postgres, replication: { ...replication, mode: 'async' } },
  },
};
