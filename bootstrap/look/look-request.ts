// Derives from the region file what the look (call.ts) reads on a node.
import {
  listAgentParameters,
  listClientHostNames,
  listHostsToResolve,
  usesTls,
  type RegionSpec,
} from '../../region/file/schema.ts';
import type { NodeLayout } from '../../region/inventory/node-layout.ts';
import { certificateFilePath, groupLogDirectory, listComparedFiles } from '../../region/inventory/paths.ts';
import { findRepository, pgbackrestArgv, repositoryFiles } from '../../region/repository/repository.ts';
import type { RegionContext } from '../context.ts';
import { serviceUser } from '../server/data-directory.ts';
import { jobFilePaths, jobs } from '../services/jobs.ts';
import { monitoringUnits } from '../services/monitoring.ts';
import { listDatabases } from '../database/roles.ts';
import { buildSbdQuestion, sbdSettingsPath, sbdUnit } from '../fencing/sbd/settings.ts';
import { buildLabelQuestion } from '../storage/selinux.ts';
import { deriveNodeStorage, deriveWalStorage, findWalVolume, listMounts } from '../storage/mounts.ts';
import {
  archiveFilePaths,
  findWalArchive,
  listArchiveConfigFiles,
  listArchivePrograms,
  pruneTimerUnit,
} from '../backup/archive/files.ts';
import type { LookRequest, NodeQuestion } from './call.ts';
import { formatServerFactsSql } from '../server/facts-sql.ts';

const clusterUnits = ['pcsd', 'corosync', 'pacemaker', 'corosync-qdevice', 'cfha-routes', 'cfha-firewall'].map(
  (name) => `${name}.service`,
);
const optionalUnits = [...monitoringUnits, ...jobs.map(({ unit }) => unit)];

function listFiles(spec: RegionSpec, layout: NodeLayout): readonly string[] {
  const archiveFiles =
    findRepository(spec) === undefined
      ? listArchiveConfigFiles(spec, layout).map(({ path }) => path)
      : [...archiveFilePaths, ...Object.values(repositoryFiles)];
  return [...listComparedFiles(spec, layout), ...archiveFiles, ...jobFilePaths, sbdSettingsPath(layout)];
}

function findOwnArchive(spec: RegionSpec): string | undefined {
  const archive = findWalArchive(spec);
  return archive?.by === 'cfha' ? archive.directory : undefined;
}

const infoWords = ['--io-timeout=3', '--log-level-stderr=error', '--output=json', 'info'];

type Run = Pick<RegionContext, 'formerRoles' | 'adoption'>;

function buildPostgresQuestion(
  spec: RegionSpec,
  layout: NodeLayout,
  { formerRoles, adoption }: Run,
): NodeQuestion['postgres'] {
  const { data, bindir, building } = layout;
  const [repository, volume] = [findRepository(spec), findWalVolume(spec)];
  const certificate = usesTls(spec) ? certificateFilePath(layout) : undefined;
  return {
    data,
    bindir,
    port: spec.postgres.port,
    socket: listAgentParameters(spec)['socketdir'] ?? '',
    sql: formatServerFactsSql(spec, formerRoles),
    adoptedVersion: adoption === 'adopt' ? layout.version : undefined,
    extended: listDatabases(spec).flatMap(({ name, extensions }) => (extensions.length > 0 ? name : [])),
    vip: spec.vip && { address: spec.vip.address, role: spec.postgres.replication.user, certificate },
    programs: listArchivePrograms(spec),
    archive: findOwnArchive(spec),
    repository: repository && { config: repositoryFiles.config, argv: pgbackrestArgv(repository, ...infoWords) },
    wal: volume === undefined ? undefined : { volume, building },
  };
}

export function buildLookRequest(
  spec: RegionSpec,
  layout: NodeLayout,
  name = layout.first.name,
  run: Run = {},
): LookRequest & Readonly<{ node: NodeQuestion }> {
  const timers = findOwnArchive(spec) === undefined ? [] : [pruneTimerUnit];
  return {
    user: serviceUser,
    files: listFiles(spec, layout),
    units: [...clusterUnits, sbdUnit, ...optionalUnits, layout.unit, ...timers],
    services: optionalUnits.filter((unit) => unit.endsWith('.service')),
    node: {
      names: [...new Set([...listHostsToResolve(spec).map((host) => host.name), ...listClientHostNames(spec)])],
      hasQuorumDevice: spec.quorum !== undefined,
      hasRoutes: spec.nodes.some(({ routes }) => routes.length > 0),
      logDirectory: groupLogDirectory,
      version: layout.version,
      extensions: [...new Set(listDatabases(spec).flatMap(({ extensions }) => extensions))],
      postgres: buildPostgresQuestion(spec, layout, run),
      devices: {
        mounts: listMounts(spec, layout, name),
        storage: deriveNodeStorage(spec, layout, name),
        walStorage: deriveWalStorage(spec, name),
        sbd: buildSbdQuestion(spec, layout),
      },
      labels: buildLabelQuestion(spec, layout, name),
    },
  };
}
