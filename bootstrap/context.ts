// The input from which bootstrap derives the desired states (goals) of a region. The input has the region file, paths,
// passwords, and the files that must be on the nodes.
import { randomBytes } from 'node:crypto';
import { listFenceSecrets } from '../lib/pacemaker/fencing/device.ts';
import { formatNewAccessFile } from '../region/access/region-rules.ts';
import { buildAliasScript, buildLauncherScript } from '../meta/launcher.ts';
import type { Dialect } from '../lib/pacemaker/dialect.ts';
import { listFenceSecretFiles } from '../region/inventory/fence-secrets.ts';
import { listFenceDevices } from '../region/inventory/fence-devices.ts';
import type { NodeLayout } from '../region/inventory/node-layout.ts';
import { buildWantedFile, type WantedFile } from './engine/wanted-file.ts';
import { listFirewallFiles } from './network/firewall.ts';
import {
  accessFilePath,
  agentAliasPath,
  agentPath,
  executablePath,
  settingsFilePath,
} from '../region/inventory/paths.ts';
import { listPasswords, type Passwords } from '../region/file/passwords.ts';
import { listRolePasswords, type WantedRole } from './database/roles.ts';
import { createVerifier } from '../lib/postgres/sql/password-verifier.ts';
import { formatServerSettings } from './server/server-settings.ts';
import { listTlsFiles } from './server/tls.ts';
import type { Certificates } from '../region/certificates/certificate.ts';
import { usesTls, type RegionSpec } from '../region/file/schema.ts';
import { listMonitoringFiles } from './services/monitoring.ts';
import { listFeedServiceFiles } from './services/feed-service.ts';
import { listJobFiles, listPoolerFiles, listWatcherFiles } from './services/jobs.ts';
import { formatPassfileLine } from '../lib/postgres/client/passfile.ts';

/** The cfha executable that bootstrap copies to the nodes. `path` is on the host that runs cfha. */
export type CfhaExecutable = { readonly path: string; readonly bytes: number; readonly sha256: string };

/**
 * How the data of `postgres.source` come into a new region. `copy`: in this run. `prepare`: in a later run. `follow`:
 * the nodes stream from the old server, until a run with `cutover` or `abort`. `rehearse` tries a cutover.
 */
export type MoveStage = 'copy' | 'prepare' | 'follow' | 'rehearse' | 'cutover' | 'abort';

/** The options of a command that decide which goals a run has, and what they do. */
export type GoalOptions = {
  /**
   * Whether bootstrap removes the PostgreSQL settings and the pg_hba.conf lines that an administrator has added
   * (--remove-foreign).
   */
  readonly removeForeign?: boolean | undefined;
  /** Whether settings that need a restart are applied by a switchover instead of a restart of the primary. */
  readonly switchover?: boolean | undefined;
  /**
   * `adopt`: bootstrap takes over a running cluster that it has not built. `release`: bootstrap restores the
   * configuration that the cluster had before the adoption.
   */
  readonly adoption?: 'adopt' | 'release' | undefined;
  /** The name of the lost node that a new machine replaces (--replace). `layout.first` is then another node. */
  readonly replaced?: string | undefined;
};

/** The input that all goals of a region share. The context does not change during a run. */
export type RegionContext = GoalOptions & {
  /** The content of the region file. */
  readonly spec: RegionSpec;
  readonly layout: NodeLayout;
  readonly passwords: Passwords;
  /** The command syntax of the installed releases of pcs and Pacemaker. */
  readonly dialect: Dialect;
  /** A new random password for the user hacluster. pcs needs the password only once, to authenticate the nodes. */
  readonly hacluster: string;
  /** The SCRAM verifier of each role’s password, by the name of the role. */
  readonly verifiers: Readonly<Record<string, string>>;
  readonly executable: CfhaExecutable;
  /**
   * The scripts that Pacemaker calls as the resource agent, one for ocf:custom:cfpgsql and one for the alias
   * ocf:cfha:pgsql. The scripts start cfha.
   */
  readonly agentFiles: readonly WantedFile[];
  /** The password files for replication and for the fence devices. These files are outside the data directory. */
  readonly secretFiles: readonly WantedFile[];
  /** TLS files of each node; none without TLS. */
  readonly certificateFiles: Readonly<Record<string, readonly WantedFile[] | undefined>>;
  /** The firewall script and its systemd unit; none without `firewall` in the region file. */
  readonly firewallFiles: readonly WantedFile[];
  /** cfha.conf, with the region's PostgreSQL settings, for the data directory of every node. */
  readonly settingsFile: WantedFile;
  /** pg_hba.conf for a new PostgreSQL instance. */
  readonly accessFile: WantedFile;
  /** The roles as the last applied region files described them. A role may be listed once for each file. */
  readonly formerRoles?: readonly WantedRole[] | undefined;
  readonly move?: MoveStage;
  /** What the administrator accepts, for the commands that can find a difference only in the copy of a source. */
  readonly accepted?: readonly string[];
  /** While the nodes change: those that join. `spec` then also has the nodes that leave. */
  readonly joining?: readonly string[];
  /**
   * The settings file of cfha-status.service, which saves the status history and sends events; none without
   * `monitoring` in the region file.
   */
  readonly monitoringFiles: readonly WantedFile[];
  /**
   * The settings and systemd units of the background jobs (see services/jobs.ts), and the file that lists the PgBouncer
   * instances.
   */
  readonly jobFiles: readonly WantedFile[];
};

export type RegionContextInput = GoalOptions &
  Pick<RegionContext, 'spec' | 'layout' | 'passwords' | 'dialect' | 'executable'> & {
    readonly certificates?: Certificates;
  };

export function buildRegionContext({ certificates = {}, ...given }: RegionContextInput): RegionContext {
  const { spec, layout, passwords } = given;
  const { replication, port } = spec.postgres;
  return {
    ...given,
    hacluster: randomBytes(24).toString('base64url'),
    verifiers: Object.fromEntries(
      Object.entries(listRolePasswords(spec, passwords)).map(([name, password]) => [name, createVerifier(password)]),
    ),
    agentFiles: [
      { path: agentPath, content: buildLauncherScript(executablePath), description: 'the resource agent' },
      { path: agentAliasPath, content: buildAliasScript(agentPath), description: 'the agent’s alias' },
    ].map((file) => buildWantedFile({ ...file, mode: '0755' })),
    secretFiles: [
      ...listFenceDevices(spec).flatMap((device) => listFenceSecretFiles(device, passwords).map(buildWantedFile)),
      buildWantedFile({
        path: layout.passfile,
        mode: '0600',
        owner: 'postgres',
        content: formatPassfileLine({ port: String(port), user: replication.user, password: passwords.replication }),
        description: 'the replication password',
        folderMode: '0700',
      }),
    ],
    certificateFiles: listCertificateFiles(given, certificates),
    monitoringFiles: listMonitoringFiles(spec, given.executable.sha256),
    jobFiles: [
      ...listJobFiles(spec, layout, given.executable.sha256),
      ...listWatcherFiles(spec, given.executable.sha256),
      ...listFeedServiceFiles(spec, passwords.feed, given.executable.sha256),
      ...listPoolerFiles(spec, passwords.poolers),
    ],
    firewallFiles: listFirewallFiles(spec),
    settingsFile: buildWantedFile({
      path: settingsFilePath(layout),
      mode: '0600',
      owner: 'postgres',
      content: formatServerSettings(spec, layout),
      description: 'the server’s settings',
    }),
    accessFile: buildWantedFile({
      path: accessFilePath(layout),
      mode: '0600',
      owner: 'postgres',
      content: formatNewAccessFile(spec, passwords.access),
      description: 'the server’s access rules',
    }),
  };
}

/** Returns the TLS files to install, by the name of the node; none in a region without TLS. */
export function listCertificateFiles(
  { spec, layout }: Pick<RegionContext, 'spec' | 'layout'>,
  certificates: Certificates,
): RegionContext['certificateFiles'] {
  if (!usesTls(spec)) return {};
  return Object.fromEntries(spec.nodes.map((node) => [node.name, listTlsFiles(node, layout, certificates)]));
}

/** Returns what the output and the log of a run must mask: passwords, SCRAM verifiers and secret fence options. */
export function listSecrets({ spec, passwords, hacluster, verifiers }: RegionContext): string[] {
  const secretOptions = listFenceSecrets(listFenceDevices(spec).map(({ options }) => ({ attributes: options })));
  return [...listPasswords(passwords), hacluster, ...Object.values(verifiers), ...secretOptions];
}
