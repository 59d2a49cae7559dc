// Builds the systemd unit of cfha serve. https://www.freedesktop.org/software/systemd/man/latest/systemd.exec.html
import { statusRecordDirectory } from '../../lib/pacemaker/status-record.ts';
import { basename } from 'node:path';
import { buildClusterReaderSandbox, buildUnprivilegedSandbox } from '../../lib/host/unit-sandbox.ts';
import { formatUnit, startAtBoot } from '../../lib/host/system-files/unit-text.ts';

export const serveUnitName = 'cfha-serve.service';
export const serveUnitFile = `/etc/systemd/system/${serveUnitName}`;
export const statusUnitName = 'cfha-status.service';
export const statusUnitFile = `/etc/systemd/system/${statusUnitName}`;

/**
 * Returns the text of cfha-serve.service. `user` is cfha_health, or PostgreSQL's service user (postgres) if PostgreSQL
 * rejects the role cfha_health. The service user is the fallback because every distribution's pg_hba.conf admits it
 * over the Unix socket. That user may also use the reserved connection slots. The unit's systemd sandbox restricts what
 * the endpoint can do as that user: the endpoint cannot write files or gain privileges. The endpoint also cannot read
 * /home, /root or PostgreSQL's log.
 */
export function buildServeUnit({ user, argv }: { user: string; argv: readonly string[] }): string {
  return formatUnit({
    comment: 'Written by cfha serve --install. Each call replaces this file.',
    Unit: {
      Description: "cfha serve: PostgreSQL's health for traffic managers",
      After: 'network-online.target',
      Wants: 'network-online.target',
    },
    Service: [
      { User: user, ExecStart: argv, Restart: 'always', RestartSec: 1 },
      buildUnprivilegedSandbox(),
      { MemoryMax: '256M', TasksMax: 32 },
    ],
    Install: startAtBoot,
  });
}

/**
 * Returns the text of the unit that writes the status of the region for the endpoint. The unit runs as root, because
 * querying the cluster needs root. The unit listens on no port.
 */
export function buildStatusUnit(executable: string): string {
  return formatUnit({
    comment: 'Written by cfha serve --install. Each call replaces this file.',
    Unit: { Description: 'cfha status: the status of the region for cfha serve', After: 'pacemaker.service' },
    Service: [
      {
        ExecStart: [executable, 'status', '--record'],
        Restart: 'always',
        RestartSec: 5,
        SyslogIdentifier: 'cfha-status',
        TimeoutStopSec: 10,
      },
      buildClusterReaderSandbox(basename(statusRecordDirectory)),
      { MemoryMax: '256M', TasksMax: 64 },
    ],
    Install: startAtBoot,
  });
}
