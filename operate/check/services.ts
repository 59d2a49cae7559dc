// Declares the checks of `cfha check`, which Nagios calls services. Each service has a measurement, default thresholds and the privileges
// that it needs. Pure.
import { lagLimits } from '../../lib/postgres/lag-limits.ts';
import { formatSize, megabyte } from '../../lib/units/size.ts';
import { isSynchronousStatus } from '../../meta/attributes.ts';
import { unknownWriteCode } from '../../meta/status-problems.ts';
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import { findPrimaryNode, getAttribute, type NodeView, type View } from '../../lib/pacemaker/cib/region-view.ts';
import { isUnknown, readAnswer, readCause } from '../status/answer.ts';
import type { FactsOutsideCib, RegionStatus } from '../status/region-status.ts';
import type { ServerFigures } from './server-figures.ts';
import type { Figure } from './threshold.ts';
import { findBlockingFencings } from '../status/fencing/failed-fencing.ts';
import { doesDeviceAnswer, findFencingProblems, findFencingWarnings } from '../status/fencing/problems.ts';
import { findDiskProblems, findDiskWarnings } from '../readiness/disks/problems.ts';

/** The input of all checks of `cfha check`. `view`: the state of the region according to the CIB. */
export type ServiceFacts = {
  readonly view: View;
  readonly facts: FactsOutsideCib;
  readonly status: RegionStatus;
  /** Undefined if no server answers on this node. */
  readonly server: ServerFigures | undefined;
};

/** The result of a measurement. `state` is the verdict before the thresholds are applied. The thresholds can only make the state worse. */
export type Measurement = {
  readonly state: 'ok' | 'warning' | 'critical' | 'unknown';
  readonly says: string;
  /** The performance data. Only the first value is compared with the thresholds. */
  readonly figures: readonly Figure[];
};

/** One check of `cfha check`, such as `lag`: a service in the sense of Nagios. */
export type Service = {
  readonly says: string;
  /** The default thresholds; undefined if the measurement alone decides the state. */
  readonly warning?: string;
  readonly critical?: string;
  /** The user who can run this check. Members of `haclient` can read the state of the cluster, but only root can query PostgreSQL. */
  readonly rights: 'root' | 'root, or a member of the group haclient';
  readonly measure: (facts: ServiceFacts) => Measurement;
};

const clusterReaders = 'root, or a member of the group haclient';

export const services = {
  writable: {
    says: 'clients can write at the virtual IP',
    rights: 'root',
    measure: ({ status }) =>
      status.notWritable === unknownWriteCode
        ? createMeasurement('unknown', status.write)
        : createMeasurement(
            status.notWritable === undefined ? 'ok' : 'critical',
            status.write,
            createFigure('writable', status.notWritable === undefined ? 1 : 0),
          ),
  },
  failover: {
    says: 'a failover would succeed and lose at most the writes in progress',
    rights: 'root',
    measure: ({ status: { problems, failover } }) =>
      createMeasurement(
        problems.length === 0 ? 'ok' : problems.every(isUnknown) ? 'unknown' : 'warning',
        `${failover[0] ?? ''}${problems.length > 1 ? ` (and ${problems.length - 1} more)` : ''}`,
        createFigure('problems', problems.length),
      ),
  },
  warnings: {
    says: 'cfha status has no warning about slots, logical replication, the archive or settings, on this node',
    rights: 'root',
    measure: ({ facts, status: { warnings } }) =>
      facts.local === undefined
        ? noServerMeasurement
        : createMeasurement(
            warnings.length === 0 ? 'ok' : 'warning',
            warnings.map(({ says }) => says).join('; ') || 'none',
            createFigure('warnings', warnings.length),
          ),
  },
  disks: {
    says: 'every disk that a failover needs has free space and inodes, on all nodes',
    rights: clusterReaders,
    measure: measureDisks,
  },
  lag: {
    says: 'WAL that the standby with the greatest lag does not have',
    warning: `${lagLimits.checkWarning / megabyte}MB`,
    critical: `${lagLimits.checkCritical / megabyte}MB`,
    rights: 'root',
    measure: measureLag,
  },
  sync: {
    says: 'with rep_mode=sync, a synchronous standby has every acknowledged commit',
    rights: clusterReaders,
    measure: measureSynchronousStandbys,
  },
  fencing: {
    says: 'fencing is on, its devices answer, and the last fencing succeeded',
    rights: clusterReaders,
    measure: measureFencing,
  },
  failures: {
    says: 'failures of PostgreSQL that Pacemaker has recorded',
    warning: '0',
    rights: clusterReaders,
    measure: ({ view }) => {
      const counts = view.nodes.map(({ name, failures }) =>
        createFigure(name, Number.isFinite(failures) ? failures : 1_000_000),
      );
      const failed = view.nodes.filter(({ failures }) => failures > 0).map(({ name }) => name);
      const sum = counts.reduce((all, { value }) => all + value, 0);
      return createMeasurement(
        'ok',
        failed.length === 0
          ? 'no failure is recorded'
          : `failures on ${failed.join(', ')}; to clear them: cfha cleanup`,
        createFigure('failures', sum),
        ...counts,
      );
    },
  },
  connections: {
    says: 'connections in use on this node, as a percentage of the limit for non-superusers',
    warning: '80%',
    critical: '95%',
    rights: 'root',
    measure: ({ server }) =>
      server === undefined
        ? noServerMeasurement
        : createMeasurement(
            'ok',
            `${server.connections} of ${server.maxConnections} connections are in use`,
            { name: 'used', value: (100 * server.connections) / Math.max(1, server.maxConnections), unit: '%' },
            createFigure('connections', server.connections),
          ),
  },
  archive: {
    says: 'complete WAL files that wait for the archive, on this node',
    warning: '10',
    critical: '100',
    rights: 'root',
    measure: measureArchive,
  },
  certificate: {
    says: 'days until the TLS certificate of this node’s server expires',
    warning: '30:',
    critical: '7:',
    rights: 'root',
    measure: ({ facts: { local, now } }) => {
      if (local === undefined) return noServerMeasurement;
      if (local.certificateExpiry === undefined) return createMeasurement('ok', 'the server has no TLS certificate');
      const days = Math.floor((local.certificateExpiry.getTime() - now.getTime()) / 86_400_000);
      const text = days < 0 ? 'the certificate has expired' : `the certificate expires in ${days} days`;
      return createMeasurement('ok', text, createFigure('days', days));
    },
  },
} as const satisfies Readonly<Record<string, Service>>;

export type ServiceName = keyof typeof services;

function createFigure(name: string, value: number): Figure {
  return { name, value, unit: '' };
}

function createMeasurement(state: Measurement['state'], says: string, ...figures: readonly Figure[]): Measurement {
  return { state, says, figures };
}

const noServerMeasurement = createMeasurement('unknown', 'no PostgreSQL server answers on this node');

function measureLag({ view, facts }: ServiceFacts): Measurement {
  const { lags = [] } = facts;
  const primary = findPrimaryNode(view);
  const standbys = view.nodes.filter((node) => node !== primary);
  if (primary === undefined) return createMeasurement('critical', 'there is no primary');
  if (lags.length === 0)
    return standbys.length === 0
      ? createMeasurement('ok', 'the region has no standby')
      : createMeasurement('critical', 'no standby streams');
  const sorted = lags.toSorted((a, b) => b.bytes - a.bytes);
  const [worst = { node: '', bytes: 0 }] = sorted;
  const each = sorted.flatMap(({ node, bytes, seconds }): Figure[] => [
    { name: `${node}_lag`, value: bytes, unit: 'B' },
    ...(seconds === undefined ? [] : [{ name: `${node}_delay`, value: seconds, unit: 's' } as const]),
  ]);
  const { state, says } = judgeMissingLags(standbys, facts);
  return createMeasurement(
    state,
    `${says}${worst.node} is ${formatSize(worst.bytes)} behind`,
    { name: 'lag', value: worst.bytes, unit: 'B' },
    ...each,
  );
}

/**
 * Returns the check state for standbys without a measured lag. The primary reports a lag for each standby that streams, so on the primary a
 * missing lag is critical. If the check runs on another node, a missing lag gives `unknown`, because that node must query each standby for
 * its LSN. A failed query does not prove that the standby has stopped streaming.
 */
function judgeMissingLags(
  standbys: readonly NodeView[],
  { lags = [], local }: FactsOutsideCib,
): Pick<Measurement, 'state' | 'says'> {
  const missing = standbys.filter(({ name, standby }) => !standby && !lags.some(({ node }) => isSameNode(node, name)));
  const names = missing.map(({ name }) => name).join(', ');
  if (names === '') return { state: 'ok', says: '' };
  return local?.role === 'primary'
    ? { state: 'critical', says: `not streaming: ${names}; ` }
    : { state: 'unknown', says: `lag unknown for ${names}; ` };
}

function measureSynchronousStandbys({ view }: ServiceFacts): Measurement {
  if (view.parameters['rep_mode'] !== 'sync')
    return createMeasurement('ok', 'replication is asynchronous, as configured');
  const names = view.nodes
    .filter((node) => node.online && isSynchronousStatus(getAttribute(view, node, 'dataStatus')))
    .map(({ name }) => name);
  const count = createFigure('synchronous', names.length);
  const wanted = Number(view.parameters['synchronous_standbys'] ?? 0);
  if (names.length > 0 && names.length < wanted)
    return createMeasurement('warning', `synchronous: ${names.join(', ')}; synchronous_standbys is ${wanted}`, count);
  return names.length === 0
    ? createMeasurement(
        'critical',
        'no synchronous standby: the next failure can lose acknowledged commits, or commits wait',
        count,
      )
    : createMeasurement('ok', `synchronous: ${names.join(', ')}`, count);
}

function measureFencing({ view, facts }: ServiceFacts): Measurement {
  const [blocking] = findBlockingFencings(view, facts);
  const all = [...findFencingProblems(view, facts), ...findFencingWarnings(view, facts)];
  const worst = blocking ?? all.find((one) => readAnswer(one) === 'no');
  const devices = createFigure('devices', view.devices.filter(({ id }) => doesDeviceAnswer(view, id, facts)).length);
  if (worst !== undefined) return createMeasurement('critical', worst.says, devices);
  const [doubt] = all;
  if (doubt === undefined) return createMeasurement('ok', 'fencing is on, and its devices answer', devices);
  return createMeasurement(doubt.code === 'NOT_MEASURED' ? 'unknown' : 'warning', doubt.says, devices);
}

function measureArchive({ server }: ServiceFacts): Measurement {
  if (server === undefined) return noServerMeasurement;
  if (!server.archives) return createMeasurement('ok', 'this server does not archive WAL');
  const waiting = createFigure('waiting', server.waitingFiles);
  return server.archiveFails
    ? createMeasurement(
        'critical',
        `the last attempt to archive a WAL file has failed or hangs, and ${server.waitingFiles} files are waiting`,
        waiting,
      )
    : createMeasurement('ok', `${server.waitingFiles} WAL files wait for the archive`, waiting);
}

function measureDisks({ view, facts }: ServiceFacts): Measurement {
  const problems = findDiskProblems(view, facts);
  const found = {
    critical: problems.filter((one) => !isUnknown(one)),
    warning: findDiskWarnings(view, facts),
    unknown: problems,
  };
  const state = (['critical', 'warning', 'unknown'] as const).find((one) => found[one].length > 0);
  const count = createFigure('disks', found.critical.length + found.warning.length);
  if (state === undefined) return createMeasurement('ok', 'all disks have room', count);
  return createMeasurement(state, found[state].map(readCause).join('; '), count);
}
