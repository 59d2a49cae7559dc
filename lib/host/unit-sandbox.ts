// Builds the sandbox of cfha's systemd units: directives that restrict what a service may do.
// https://www.freedesktop.org/software/systemd/man/latest/systemd.exec.html PostgreSQL never runs inside such a
// sandbox, because cfha's services start it in its own unit, with `systemctl start`.
import { formatDirectives } from './system-files/unit-text.ts';

const commonDirectives = [
  'NoNewPrivileges=yes',
  'PrivateDevices=yes',
  'ProtectKernelTunables=yes',
  'ProtectKernelModules=yes',
  'ProtectKernelLogs=yes',
  'ProtectControlGroups=yes',
  'ProtectClock=yes',
  'ProtectHostname=yes',
  'RestrictNamespaces=yes',
  // AF_NETLINK lets the service list the addresses of this host.
  'RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6 AF_NETLINK',
  'RestrictRealtime=yes',
  'RestrictSUIDSGID=yes',
  'LockPersonality=yes',
  'SystemCallArchitectures=native',
  // By default, a forbidden system call kills the process. With EPERM instead, Node.js can usually fall back to another
  // call.
  'SystemCallErrorNumber=EPERM',
  'SystemCallFilter=@system-service',
  'UMask=0077',
  '# A core dump would hold passwords.',
  'LimitCORE=0',
];

export type ServiceAccess = Readonly<{
  /** The only directories to which the service may write. A missing directory is ignored. */
  writes?: readonly string[];
  /** True if the service reads files that an administrator may have put into /root. */
  readsHome?: boolean;
  /**
   * True if the service connects to no PostgreSQL server on this host. Such a service gets a private /tmp, and cannot
   * see the processes of other users.
   */
  isIsolated?: boolean;
}>;

/**
 * Returns the directives for a service without privileges. The service sees the host's /tmp, because PostgreSQL's
 * socket may be there.
 */
export function buildUnprivilegedSandbox({
  writes = [],
  readsHome = false,
  isIsolated = false,
}: ServiceAccess = {}): string {
  return joinLines([
    'CapabilityBoundingSet=',
    'ProtectSystem=strict',
    'PrivateMounts=yes',
    ...writes.map((directory) => formatDirectives({ ReadWritePaths: [`-${directory}`] })),
    `ProtectHome=${readsHome ? 'read-only' : 'yes'}`,
    ...(isIsolated ? ['PrivateTmp=yes', 'ProtectProc=invisible', 'ProcSubset=pid'] : []),
    ...commonDirectives,
    'SystemCallFilter=~@privileged @resources',
    // chown is permitted because it is harmless here: without capabilities, even root cannot give a file to another
    // user.
    'SystemCallFilter=@chown',
  ]);
}

/**
 * Returns the directives for a service that reads the cluster and its PostgreSQL server as root. The service changes to
 * PostgreSQL's user, and opens the shared memory of Pacemaker's user. To query another node, the service runs psql,
 * with a libpq service file in the agent's tmpdir.
 */
export function buildClusterReaderSandbox(runtimeDirectory: string): string {
  return joinLines([
    'CapabilityBoundingSet=CAP_SETUID CAP_SETGID CAP_DAC_OVERRIDE CAP_CHOWN CAP_FOWNER CAP_KILL CAP_SYS_PTRACE',
    // ProtectSystem is not `strict`, because the service writes to the agent's tmpdir. That path is a resource
    // parameter in the CIB, so the unit file cannot name it in ReadWritePaths.
    'ProtectSystem=full',
    `RuntimeDirectory=${runtimeDirectory}`,
    `StateDirectory=${runtimeDirectory}`,
    'StateDirectoryMode=0700',
    'RuntimeDirectoryMode=0755',
    // The status file remains after the service has stopped, and the file's age shows that it is no longer updated.
    'RuntimeDirectoryPreserve=yes',
    ...commonDirectives,
  ]);
}

/**
 * Returns the directives for a service that reads the state of one site of a pair. The service reads the packet filter
 * as root, and queries PostgreSQL as PostgreSQL's user.
 */
export function buildSiteReaderSandbox(runtimeDirectory: string): string {
  return joinLines([
    'CapabilityBoundingSet=CAP_SETUID CAP_SETGID CAP_DAC_OVERRIDE CAP_CHOWN CAP_KILL CAP_SYS_PTRACE CAP_NET_ADMIN',
    'ProtectSystem=strict',
    'ProtectHome=read-only',
    `RuntimeDirectory=${runtimeDirectory}`,
    `StateDirectory=${runtimeDirectory}`,
    'StateDirectoryMode=0700',
    'RuntimeDirectoryMode=0755',
    'RuntimeDirectoryPreserve=yes',
    ...commonDirectives,
  ]);
}

/**
 * Returns the directives for a service that only opens SQL sessions. The service changes its user for peer
 * authentication, and reads CA files, which may be in a directory of PostgreSQL's user.
 */
export function buildDatabaseClientSandbox(runtimeDirectory: string): string {
  return joinLines([
    'CapabilityBoundingSet=CAP_SETUID CAP_SETGID CAP_DAC_READ_SEARCH',
    'ProtectSystem=strict',
    'ProtectHome=read-only',
    `RuntimeDirectory=${runtimeDirectory}`,
    'RuntimeDirectoryMode=0700',
    ...commonDirectives,
  ]);
}

/**
 * Returns the directives for `cfha watcher`, which detects a dead or frozen primary. The service reads the cluster as
 * root, and inspects and kills processes of PostgreSQL's user.
 */
export function buildWatcherSandbox(runtimeDirectory: string): string {
  return joinLines([
    'CapabilityBoundingSet=CAP_SETUID CAP_SETGID CAP_DAC_OVERRIDE CAP_KILL CAP_SYS_PTRACE',
    // ProtectSystem is not `strict`, because the storage guard flushes the data directory and each tablespace, wherever
    // they are.
    'ProtectSystem=full',
    'ReadWritePaths=-/usr/local/pgsql',
    'ReadOnlyPaths=-/root',
    `RuntimeDirectory=${runtimeDirectory}`,
    'RuntimeDirectoryMode=0700',
    ...commonDirectives,
  ]);
}

/**
 * What root needs to confine a second server (lib/postgres/second-server/confinement.ts). The directives extend earlier
 * ones. The empty value withdraws `RestrictNamespaces=yes`.
 */
const confinementDirectives = [
  'CapabilityBoundingSet=CAP_SYS_ADMIN CAP_SYS_CHROOT CAP_SYS_PTRACE',
  'RestrictNamespaces=',
  'RestrictNamespaces=mnt net',
  'SystemCallFilter=@mount',
];

/**
 * Returns the directives for a periodic job, such as a backup. The job reads the cluster as root and then becomes
 * PostgreSQL's user. `confines`: true if the job starts a second server.
 */
export function buildJobSandbox(confines: boolean): string {
  return joinLines([
    'CapabilityBoundingSet=CAP_SETUID CAP_SETGID CAP_DAC_OVERRIDE',
    // ProtectSystem is not `strict`, because the unit file cannot name the directories to which pgBackRest and Barman
    // write. Each tool has these directories in its own configuration.
    'ProtectSystem=full',
    ...commonDirectives,
    ...(confines ? confinementDirectives : []),
  ]);
}

/**
 * The Linux capabilities of the systemd services that manage a site of a pair. Such a service may change to another
 * user, access that user's files, signal processes and change the packet filter.
 */
const siteServiceCapabilities = [
  'CAP_SETUID',
  'CAP_SETGID',
  'CAP_CHOWN',
  'CAP_DAC_OVERRIDE',
  'CAP_FOWNER',
  'CAP_KILL',
  'CAP_SYS_PTRACE',
  'CAP_NET_ADMIN',
  'CAP_NET_RAW',
];

/**
 * Returns the directives for a service that manages one site of a pair: as root, it controls PostgreSQL and changes the
 * packet filter.
 */
export function buildSiteManagerSandbox(): string {
  return joinLines([
    `CapabilityBoundingSet=${siteServiceCapabilities.join(' ')}`,
    // ProtectSystem is not `full`, because that makes /etc read-only. The service runs `systemctl enable`, which itself
    // writes to /etc for a unit that also has a System V script.
    'ProtectSystem=yes',
    'ProtectHome=read-only',
    ...commonDirectives,
  ]);
}

/**
 * Returns the directives for a service that systemd restarts unless `notifyWatchdog` is called within these seconds.
 */
export function buildWatchdogDirectives(seconds: number): string {
  return joinLines([
    `WatchdogSec=${seconds}`,
    'NotifyAccess=all',
    '# Lets systemd-notify speak for the service. Before version 246, systemd can miss the message of a process that has ended.',
    'CapabilityBoundingSet=CAP_SYS_ADMIN',
  ]);
}

const joinLines = (lines: readonly string[]): string => `${lines.join('\n')}\n`;
