// The files that `cfha sites install` writes on a host: systemd units, a cron table and a logrotate configuration.
import {
  buildSiteManagerSandbox,
  buildUnprivilegedSandbox,
  buildWatchdogDirectives,
} from '../../lib/host/unit-sandbox.ts';
import { quoted } from '../../lib/host/processes/shell.ts';
import { formatUnit, startAtBoot, startWithTimers, type Directives } from '../../lib/host/system-files/unit-text.ts';
import type { SiteName } from '../config/site-name.ts';
import { stateFolder, witnessFile } from '../paths.ts';

export type HostRole = SiteName | 'witness';

/**
 * Whether the job `check-start`, and not systemd, starts this site's PostgreSQL at boot. Without witnesses, the second
 * site has no host to ask: the first site may answer as a primary although it was replaced.
 */
export const startsThroughCheck = (site: SiteName, hasWitnesses: boolean): boolean => site === 'first' || hasWitnesses;

export type HostFileOptions = {
  readonly host: HostRole;
  readonly cfha: string;
  /** Name of PostgreSQL's systemd service, without .service. */
  readonly service: string;
  readonly hasWitnesses: boolean;
  /**
   * Whether the second site runs `check-promote` from cron instead of the service `cfha sites watch`. The first site
   * always runs that service, because nothing else opens PostgreSQL's port to clients there.
   */
  readonly cron: boolean;
  /**
   * On a node of a region, Pacemaker starts PostgreSQL, and the region prunes its own WAL archive. So such a node gets
   * no units for these tasks.
   */
  readonly isRegionNode?: boolean;
};

/** A file that `cfha sites install` writes. `enable`: the name of the systemd unit to enable, if any. */
export type HostFile = { readonly path: string; readonly text: string; readonly enable?: string };

const generatedFileHeader = '# Written by cfha sites install.\n';
const buildUnitFile = (name: string, text: string): HostFile => ({
  path: `/etc/systemd/system/${name}`,
  text: generatedFileHeader + text,
  enable: name,
});

export const gateUnitName = 'cfha-global-gate.service';

/**
 * Returns the unit that creates the gate, the packet filter that keeps clients from PostgreSQL's port. The unit runs at
 * boot, before the network and PostgreSQL start.
 */
const buildGateUnit = ({ cfha, service }: HostFileOptions): HostFile =>
  buildUnitFile(
    gateUnitName,
    formatUnit({
      Unit: [
        {
          Description: "The gate before PostgreSQL's port, closed",
          Wants: 'network-pre.target',
          Before: `network-pre.target ${service}.service`,
          After: 'nftables.service firewalld.service iptables.service netfilter-persistent.service',
        },
        '# This unit has no process. Its stop or restart would only stop the database, which requires it.',
        { RefuseManualStop: 'yes' },
      ],
      Service: [
        { Type: 'oneshot', RemainAfterExit: 'yes', ExecStart: [cfha, 'sites', 'gate', 'make'] },
        buildSiteManagerSandbox(),
      ],
      Install: { WantedBy: 'multi-user.target', RequiredBy: `${service}.service` },
    }),
  );

type ServiceUnitOptions = Readonly<{
  what: string;
  command: readonly string[];
  sandbox: string;
  after?: string;
  more?: Directives[];
}>;

const formatServiceUnit = ({ what, command, sandbox, after = '', more = [] }: ServiceUnitOptions): string =>
  formatUnit({
    Unit: { Description: what, Wants: 'network-online.target', After: `network-online.target${after}` },
    Service: [
      { ExecStart: command, Restart: 'always', RestartSec: 1 },
      '# A server that a job has started survives the end of the unit.',
      { KillMode: 'process' },
      sandbox,
      ...more,
    ],
    Install: startAtBoot,
  });

export const watchUnitName = 'cfha-global-watch.service';
export const voterUnitName = 'cfha-global-keeper.service';

const voterPriority: Directives[] = ['# A busy host must not cost the primary its lease.', { Nice: -15 }];

/**
 * Returns the unit of the voter, the service that votes on which site may accept clients. The voter's command is named
 * `keeper`.
 */
const buildVoterUnit = ({ cfha }: HostFileOptions): HostFile =>
  buildUnitFile(
    voterUnitName,
    formatServiceUnit({
      what: 'A witness of the pair of sites',
      command: [cfha, 'sites', 'keeper'],
      // The voter saves its last vote in `stateFolder`.
      sandbox: buildUnprivilegedSandbox({ writes: [stateFolder], readsHome: true, isIsolated: true }),
      more: voterPriority,
    }),
  );

/**
 * Returns the only unit of a witness that is configured by witness.json. The voter exchanges packets only with
 * `addresses`. The unit has the same name as the one from `buildVoterUnit`, so that no host runs two voters.
 */
export const buildWitnessUnit = (cfha: string, addresses: readonly string[]): HostFile =>
  buildUnitFile(
    voterUnitName,
    formatServiceUnit({
      what: 'A witness of the pair of sites',
      command: [cfha, 'sites', 'witness', 'run'],
      sandbox: buildUnprivilegedSandbox({ writes: [stateFolder], isIsolated: true }),
      more: [
        ...voterPriority,
        "# The voter runs as root without capabilities, so root's files and systemd's sockets must be out of its reach.",
        {
          TemporaryFileSystem: '/etc:ro',
          BindReadOnlyPaths: witnessFile,
          RestrictAddressFamilies: '~AF_UNIX',
          IPAddressDeny: 'any',
          IPAddressAllow: addresses,
          MemoryMax: '256M',
          TasksMax: 64,
        },
      ],
    }),
  );

/** The watchdog settings for the unit of `cfha sites watch`. That service notifies the systemd watchdog every 15 s. */
const watchdogLines: Directives[] = [
  '# systemd restarts a watch that hangs, or that is stopped by a signal.',
  buildWatchdogDirectives(60),
];

const buildWatchUnit = ({ cfha }: HostFileOptions): HostFile =>
  buildUnitFile(
    watchUnitName,
    formatServiceUnit({
      what: 'The pair of sites: watches both',
      command: [cfha, 'sites', 'watch'],
      sandbox: buildSiteManagerSandbox(),
      after: ' cfha-global-gate.service',
      more: watchdogLines,
    }),
  );

export const startCheckUnitName = 'cfha-global-check-start.service';

const buildBootJobUnit = ({ cfha, service }: HostFileOptions, job: 'check-start' | 'check-access'): HostFile =>
  buildUnitFile(
    `cfha-global-${job}.service`,
    formatUnit({
      Unit: {
        Description: `The pair of sites: ${job} at boot`,
        Wants: 'network-online.target',
        After: `network-online.target remote-fs.target cfha-global-gate.service cfha-global-keeper.service${job === 'check-access' ? ` ${service}.service ${startCheckUnitName}` : ''}`,
      },
      Service: [
        { Type: 'oneshot', ExecStart: [cfha, 'sites', job] },
        '# 1: the job had nothing to do here.',
        { SuccessExitStatus: 1 },
        buildSiteManagerSandbox(),
      ],
      Install: startAtBoot,
    }),
  );

export const pruneUnitName = 'cfha-global-prune.service';

const buildPruneUnits = ({ cfha }: HostFileOptions): readonly HostFile[] => [
  {
    path: `/etc/systemd/system/${pruneUnitName}`,
    text:
      generatedFileHeader +
      formatUnit({
        Unit: { Description: 'Old files of the WAL archive' },
        Service: [
          { Type: 'oneshot', ExecStart: [cfha, 'sites', 'prune'], TimeoutStartSec: '30min' },
          buildSiteManagerSandbox(),
        ],
      }),
  },
  buildUnitFile(
    'cfha-global-prune.timer',
    formatUnit({
      Unit: { Description: 'Old files of the WAL archive, hourly' },
      Timer: { OnCalendar: 'hourly', Persistent: 'true' },
      Install: startWithTimers,
    }),
  ),
];

const logrotateFile: HostFile = {
  path: '/etc/logrotate.d/cfha-global',
  text: `${generatedFileHeader}/var/log/pgsql-primary-*.log /var/log/pgsql-standby-*.log /var/log/cfha-global*.log {
  weekly
  rotate 4
  missingok
  notifempty
  compress
  # PostgreSQL's user writes one of them, and may not make it.
  copytruncate
}
`,
};

export const cronFile = '/etc/cron.d/cfha-global';

/** cron ends a command at a `%` without a backslash, and gives the command to a shell. crontab(5) */
const quoteCronWord = (word: string): string => quoted(word).replaceAll('%', '\\%');

const buildCronFile = ({ cfha }: HostFileOptions): HostFile => ({
  path: cronFile,
  // shellcheck disable=all -- a file of cron
  text: `${generatedFileHeader}* * * * * root ${quoteCronWord(cfha)} sites check-promote >/dev/null 2>&1\n`,
});

const usesCronForPromotionCheck = ({ host, cron: wanted }: HostFileOptions): boolean => wanted && host === 'second';

/**
 * Returns the files that this host does not need with its current role and options. An earlier installation may have
 * left such files.
 */
export function listObsoleteHostFiles(wanted: HostFileOptions): readonly HostFile[] {
  const now = new Set(listHostFiles(wanted).map(({ path }) => path));
  return listPossibleHostFiles(wanted).filter(({ path }) => !now.has(path));
}

/** Returns all files that `cfha sites install` can write, for any role of a host. */
export function listPossibleHostFiles({
  cfha,
  service,
}: Pick<HostFileOptions, 'cfha' | 'service'>): readonly HostFile[] {
  // The files of a witness are a subset of a site's files, so listing the two sites is enough.
  const files = (['first', 'second'] as const).flatMap((host) =>
    listHostFiles({ host, cfha, service, hasWitnesses: true, cron: true }),
  );
  return [...new Map(files.map((file) => [file.path, file])).values()];
}

/** Returns the files that a host with this role needs. */
export function listHostFiles(wanted: HostFileOptions): readonly HostFile[] {
  if (wanted.host === 'witness') return [buildVoterUnit(wanted), logrotateFile];
  if (wanted.isRegionNode === true)
    return [
      buildGateUnit({ ...wanted, service: 'pacemaker' }),
      buildVoterUnit(wanted),
      buildWatchUnit(wanted),
      logrotateFile,
    ];
  return [
    buildGateUnit(wanted),
    ...(wanted.hasWitnesses ? [buildVoterUnit(wanted)] : []),
    usesCronForPromotionCheck(wanted) ? buildCronFile(wanted) : buildWatchUnit(wanted),
    ...(startsThroughCheck(wanted.host, wanted.hasWitnesses) ? [buildBootJobUnit(wanted, 'check-start')] : []),
    ...(wanted.host === 'second' ? [buildBootJobUnit(wanted, 'check-access')] : []),
    ...buildPruneUnits(wanted),
    logrotateFile,
  ];
}
