// What cfha supports, each with the cases of test/results.tsv that would prove it.

/** The cases of a suite whose names begin with the text. */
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

const onPlatform = (name: string): readonly Evidence[] =>
  ['bootstrap', 'plug', 'switchover', 'rejoin'].map((step) => ['matrix', `${name}: ${step}`]);

const elShape = (pacemaker: string): string => `Debian’s Pacemaker ${pacemaker} in EL’s layout`;

export const claims: Readonly<Record<string, readonly Claim[]>> = {
  system: [
    real('Debian 11', 'Pacemaker 2.0.5, pcs 0.10.8', ...onPlatform('Debian 11, PostgreSQL 14')),
    real('Debian 12', 'Pacemaker 2.1.5, pcs 0.11.5', ['sync', ''], ['region', '']),
    real('Debian 13', 'Pacemaker 3.0.0, pcs 0.12.0.2', ...onPlatform('Debian 13, PostgreSQL 18')),
    imitated('EL 8', elShape('2.0.5'), ...onPlatform('EL 8, AppStream')),
    imitated('EL 9', elShape('2.1.5'), ...onPlatform('EL 9, PGDG')),
    imitated('EL 10', elShape('3.0.0'), ...onPlatform('EL 10, AppStream')),
    imitated('Ubuntu 22.04 and later', 'Debian unstable with uutils and sudo-rs', ['newest', '']),
    imitated('SELinux', 'a kernel that enforces Debian’s policy', ['machines', 'SELinux']),
    unproved('fapolicyd'),
    unproved('arm64'),
  ],
  PostgreSQL: [
    real('13', 'a region', ...onPlatform('EL 8, AppStream')),
    real('14', 'a region', ...onPlatform('Debian 11, PostgreSQL 14')),
    real('15', 'regions and pairs', ['sync', ''], ['sites', 'walk']),
    real('16', 'a region of five nodes', ...onPlatform('Debian 12, five nodes, PostgreSQL 16')),
    real('17', 'a busy region', ['endurance', 'twenty events in mode async on PostgreSQL 17']),
    real('18', 'a region', ...onPlatform('Debian 13, PostgreSQL 18')),
    imitated('19', 'the first release candidate', ['newest', '']),
  ],
  fencing: [
    imitated('vCenter, SOAP', 'a simulated vCenter', ['sync', 'network cut']),
    imitated('vCenter, REST', 'a simulated vCenter', ['machines', 'hang']),
    imitated('IPMI', 'OpenIPMI’s simulator', ['fencing', 'IPMI']),
    imitated('switched outlets', 'Net-SNMP’s server', ['fencing', 'outlets']),
    imitated('libvirt', 'virsh with its test driver', ['fencing', 'libvirt']),
    imitated('watchdogs alone', 'sbd, and QEMU’s watchdog card', ['machines', 'watchdog alone']),
    imitated('a watchdog as the last level', 'sbd, and QEMU’s watchdog card', ['machines', 'watchdog level']),
    imitated('sbd with a shared disk', 'sbd on emulated machines', ['machines', 'sbd']),
    unproved('Redfish, Proxmox VE, AWS, Azure, Google Cloud'),
  ],
  backups: [
    real('built-in', 'servers without a cluster', ['backup-stores', 'built-in']),
    real('`backup.repository` in a directory', 'servers without a cluster', ['backup-stores', 'repository']),
    imitated('`backup.repository` in S3', 'pgBackRest and MinIO, in a region', ['lifecycle', 'off site']),
    real('your own pgBackRest', 'servers without a cluster', ['backup-stores', 'pgbackrest']),
    real('your own Barman', 'servers without a cluster', ['backup-stores', 'barman']),
    real('a WAL archive on NFS', 'Linux’s NFS 4.2 server', ['nfs', '']),
    unproved('backups on NFS'),
  ],
};

type Named = Readonly<{ part: string; name: string }>;

export const isPartOf = ([suite, start]: Evidence, { part, name }: Named): boolean =>
  part === suite && name.startsWith(start);

const allEvidence = Object.values(claims).flatMap((own) => own.flatMap(({ evidence }) => evidence));

export const isEvidence = (one: Named): boolean => allEvidence.some((evidence) => isPartOf(evidence, one));
