// The defaults that have changed since release 1.0.0.
import { selinuxTypes } from '../../lib/postgres/selinux.ts';
import { healthRole } from '../../lib/postgres/server/health-role.ts';
import { aheadVariable } from '../../meta/wal/archive.ts';
import { findLabelType, listLabelledFolders } from '../storage/selinux.ts';
import { formatLogReopening } from '../server/server-log.ts';
import { formatServerSettings } from '../server/server-settings.ts';
import { listCorosyncTimeouts } from '../../region/inventory/corosync-timeouts.ts';
import { fenceDirectoryDropInPath } from '../../region/inventory/paths.ts';
import { selectFencingDelay } from '../../region/inventory/quorum-device.ts';
import type { HostFacts } from '../look/facts.ts';
import { renewFiles, type ChangedDefault, type EarlierRelease } from './release.ts';
import type { RegionSpec } from '../../region/file/schema.ts';
import { toFormerSettings } from './release-1.3.0.ts';

const missingGrant = 'no archive status';

const lacksGrant = ({ server }: HostFacts): boolean =>
  server.state === 'primary' && server.attributes[healthRole]?.includes(missingGrant) === true;

const grantArchiveStatus: ChangedDefault = ({ server }) => {
  if (server.state !== 'primary') return {};
  const granted = server.attributes[healthRole]?.filter((one) => one !== missingGrant) ?? [];
  return { server: { ...server, attributes: { ...server.attributes, [healthRole]: granted } } };
};

const raiseConsensus: ChangedDefault = ({ corosync }, { spec }) => {
  const { token, consensus } = listCorosyncTimeouts(spec);
  const isFormer = corosync?.consensus === Math.max(Math.round(token / 5), 600);
  return isFormer && consensus !== undefined ? { corosync: { ...corosync, consensus } } : {};
};

/**
 * Where SELinux is enforcing, the former script cannot rotate the log. The region file asks for the rotation, so that
 * is drift.
 */
const signalLogger: ChangedDefault = (host, { logFiles, layout }) => {
  if (host.labels !== undefined) return {};
  const { data, bindir } = layout;
  const former = `! [ -e ${data}/postmaster.pid ] || runuser -u postgres -- ${bindir}/pg_ctl logrotate -s -D ${data} || true`;
  return renewFiles(host, logFiles, ({ content }) => content.replace(formatLogReopening(layout), () => former));
};

/** The release knew only the type for data, and labelled neither ports nor tablespaces. */
const labelMoreThanData: ChangedDefault = ({ labels }, { spec, layout }) => {
  if (labels === undefined) return {};
  const known = spec.nodes
    .flatMap(({ name }) => listLabelledFolders(spec, layout, name))
    .filter((folder) => findLabelType(folder, spec, layout) === selinuxTypes.data);
  return { labels: Object.fromEntries(Object.entries(labels).filter(([name]) => known.includes(name))) };
};

/**
 * Of `manageiqSizes`, the preset had only max_worker_processes. That was one of `postgres.settings`, and followed
 * wal_level.
 */
const sizeLikeAppliance: ChangedDefault = (host, { spec, layout, serverFiles }) => {
  const { application, ...postgres } = spec.postgres;
  if (application !== 'manageiq') return {};
  const { max_worker_processes: workers = '10', ...others } = postgres.settings;
  const position = Object.keys(others).indexOf('wal_level') + 1;
  const settings = Object.fromEntries(Object.entries(others).toSpliced(position, 0, ['max_worker_processes', workers]));
  return renewFiles(host, serverFiles, () =>
    withoutWorkAhead(formatServerSettings({ ...spec, postgres: { ...postgres, settings } }, layout), spec),
  );
};

/** Returns cfha.conf with the archive_command of the releases up to 1.0.0. */
export const withoutWorkAhead = (content: string, spec: RegionSpec): string =>
  toFormerSettings(content, spec).replace(`${aheadVariable}=on `, '');

const archiveAhead: ChangedDefault = (host, { spec, serverFiles }) =>
  renewFiles(host, serverFiles, ({ content }) => withoutWorkAhead(content, spec));

/** The release set `fencing.delay` beside a quorum device too. */
const dropFencingDelay: ChangedDefault = ({ cluster, corosync }, { spec }) => {
  if (cluster?.configuration.properties['priority-fencing-delay'] !== `${spec.fencing.delay}s`) return {};
  const { configuration } = cluster;
  const properties = {
    ...configuration.properties,
    'priority-fencing-delay': `${selectFencingDelay(spec, corosync)}s`,
  };
  return { cluster: { ...cluster, configuration: { ...configuration, properties } } };
};

export const release100: EarlierRelease = {
  hasBuilt: ({ hosts }, { spec }) =>
    spec.pair === undefined
      ? Object.values(hosts).every(({ files }) => files[fenceDirectoryDropInPath] === undefined)
      : Object.values(hosts).some(lacksGrant),
  unknownGoals: ['cluster/fence-directory', 'cluster/link-timers', 'cluster/quorum-heuristic', 'backup/taken'],
  changedDefaults: [
    grantArchiveStatus,
    raiseConsensus,
    signalLogger,
    labelMoreThanData,
    sizeLikeAppliance,
    archiveAhead,
    dropFencingDelay,
  ],
};
