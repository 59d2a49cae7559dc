// What cfha supports, each with the cases of test/results.tsv that would prove it.

/** The one case of a suite whose name begins with the text. */
export type Evidence = readonly [suite: string, start: string];

/** `by`: what those cases run. Without evidence, no case exists. */
export type Claim = Readonly<{
  subject: string;
  how: 'tested' | 'simulated';
  by: string;
  evidence: readonly Evidence[];
}>;

const real = (subject: string, by: string, ...evidence: readonly Evidence[]): Claim => ({
  subject,
  how: 'tested',
  by,
  evidence,
});

const imitated = (...words: Parameters<typeof real>): Claim => ({ ...real(...words), how: 'simulated' });

const unproved = (subject: string): Claim => real(subject, '');

const onPlatform = (name: string, suite = 'matrix'): readonly Evidence[] =>
  ['bootstrap', 'plug', 'switchover', 'rejoin'].map((step) => [suite, `${name}: ${step}`]);

const onUnstable = onPlatform('Debian unstable', 'newest');

/** The testbed's own platform is Debian 12 with PostgreSQL 15. */
const onTestbed: readonly Evidence[] = [
  ['sync', 'cfha switchover'],
  ['sync', 'network cut, the primary is fenced'],
  ['region', 'the primary loses its power'],
  ['region', 'cfha rejoin rewinds'],
];

const withDevice = (name: string): Evidence => ['fencing', `${name}: from cfha init`];

const withStore = (name: string): readonly Evidence[] =>
  [
    'another host restores the last commit',
    'a standby restores the last commit',
    'a Ctrl-C, a full disk or a lost store',
    'the commands of the manual restore',
  ].map((start) => ['backup-stores', `${name}: ${start}`]);

const elShape = (pacemaker: string): string => `Debian’s Pacemaker ${pacemaker} in EL’s layout`;

export const claims: Readonly<Record<string, readonly Claim[]>> = {
  system: [
    real('Debian 11', 'Pacemaker 2.0.5, pcs 0.10.8', ...onPlatform('Debian 11, PostgreSQL 14')),
    real('Debian 12', 'Pacemaker 2.1.5, pcs 0.11.5', ...onTestbed),
    real('Debian 13', 'Pacemaker 3.0.0, pcs 0.12.0.2', ...onPlatform('Debian 13, PostgreSQL 18')),
    imitated('EL 8', elShape('2.0.5'), ...onPlatform('EL 8, AppStream')),
    imitated('EL 9', elShape('2.1.5'), ...onPlatform('EL 9, PGDG')),
    imitated('EL 10', elShape('3.0.0'), ...onPlatform('EL 10, AppStream')),
    imitated('Ubuntu 22.04 and later', 'Debian unstable with uutils and sudo-rs', ...onUnstable),
    imitated('SELinux', 'a kernel that enforces Debian’s policy', ['machines', 'SELinux: bootstrap']),
    unproved('fapolicyd'),
    unproved('arm64'),
  ],
  PostgreSQL: [
    real('13', 'a region', ...onPlatform('EL 8, AppStream')),
    real('14', 'a region', ...onPlatform('Debian 11, PostgreSQL 14')),
    real('15', 'regions and pairs', ...onTestbed, ['sites', 'walk: the second site replaces']),
    real('16', 'a region of five nodes', ...onPlatform('Debian 12, five nodes, PostgreSQL 16')),
    real('17', 'a busy region', ['endurance', 'twenty events in mode async on PostgreSQL 17']),
    real('18', 'a region', ...onPlatform('Debian 13, PostgreSQL 18')),
    imitated('19', 'the first release candidate', ...onUnstable),
  ],
  fencing: [
    imitated('vCenter, SOAP', 'a simulated vCenter', ['sync', 'network cut, the primary is fenced']),
    imitated('vCenter, REST', 'a simulated vCenter', ['machines', 'hang']),
    imitated('IPMI', 'OpenIPMI’s simulator', withDevice('IPMI')),
    imitated('switched outlets', 'Net-SNMP’s server', withDevice('outlets')),
    imitated('libvirt', 'virsh with its test driver', withDevice('libvirt')),
    imitated('watchdogs alone', 'sbd, and QEMU’s watchdog card', [
      'machines',
      'watchdog alone: the primary is cut off',
    ]),
    imitated('a watchdog as the last level', 'sbd, and QEMU’s watchdog card', ['machines', 'watchdog level']),
    imitated('sbd with a shared disk', 'sbd on emulated machines', ['machines', 'sbd: the standby fences']),
    unproved('Redfish, Proxmox VE, AWS, Azure, Google Cloud'),
  ],
  backups: [
    real('built-in', 'servers without a cluster', ...withStore('built-in')),
    real('`backup.repository` in a directory', 'servers without a cluster', ...withStore('repository')),
    imitated('`backup.repository` in S3', 'pgBackRest and MinIO, in a region', ['lifecycle', 'off site']),
    real('your own pgBackRest', 'servers without a cluster', ...withStore('pgbackrest')),
    real('your own Barman', 'servers without a cluster', ...withStore('barman')),
    real(
      'a WAL archive on NFS',
      'Linux’s NFS 4.2 server',
      ['nfs', 'root_squash'],
      ['nfs', 'region: Pacemaker promotes'],
    ),
    unproved('backups on NFS'),
  ],
};

type Named = Readonly<{ part: string; name: string }>;

export const isCaseOf = ([suite, start]: Evidence, { part, name }: Named): boolean =>
  part === suite && name.startsWith(start);

export const allEvidence = Object.values(claims).flatMap((own) => own.flatMap(({ evidence }) => evidence));

export const isEvidence = (one: Named): boolean => allEvidence.some((evidence) => isCaseOf(evidence, one));
