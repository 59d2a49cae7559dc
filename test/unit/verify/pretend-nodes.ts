// The facts of the two nodes of the recorded region, which is healthy.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { escapeMarkup } from '../../../lib/markup.ts';
import type { InspectedHost, InspectedServer } from '../../../status/facts/inspection.ts';
import type { Measurements } from '../../../status/facts/topic.ts';
import { judgeInspection, type InspectionFacts } from '../../../status/judge/inspection-judgement.ts';
import { listFindings, type RatedFinding } from '../../../status/judge/severity.ts';
import type { RegionBaseline } from '../../../verify/region/drill.ts';
import { buildRegionBaseline } from '../../../verify/region/situation.ts';
import { parseCibFacts } from '../../../status/facts/cib-facts.ts';

export const recorded = readFileSync(join(import.meta.dirname, '../../recordings/cibadmin/2.1.5/region.xml'), 'utf8');

const conf = 'totem {\n  transport: knet\n  token: 3000\n}\nquorum {\n  two_node: 1\n}\n';
const settings = {
  wal_level: 'replica',
  hot_standby: 'on',
  data_checksums: 'on',
  max_wal_senders: '10',
  port: '5432',
  synchronous_commit: 'on',
  recovery_min_apply_delay: '0',
  wal_log_hints: 'on',
  max_slot_wal_keep_size: '4096',
  wal_keep_size: '1024',
  max_wal_size: '1024',
  max_connections: '100',
  archive_mode: 'on',
  archive_command: 'cp %p /archive/%f',
  restore_command: 'cp /archive/%f %p',
};

export function aServer(changes: Partial<InspectedServer> = {}): InspectedServer {
  return {
    isStandby: false,
    isReplayPaused: false,
    settings,
    tablespaces: [],
    outranking: [],
    weakRoles: [],
    weakRules: [],
    slots: [{ name: 'db2', isIdle: false }],
    lastArchivedFile: '000000010000000000000003',
    changedCollations: [],
    ...changes,
  };
}

export const someFiles = {
  postgresVersion: '15.5',
  hasLock: false,
  isWalOnRoot: true,
  walFreeBytes: 60e9,
  environmentFiles: [],
};

export function aNode(node: string, changes: Partial<InspectedHost> = {}): InspectedHost {
  const isPrimary = node === 'db1';
  const addresses = (isPrimary ? ['10.77.0.11', '10.77.0.100'] : ['10.77.0.12']).map((address) => ({
    address,
    prefix: 24,
  }));
  return {
    node,
    versions: { agent: 'a'.repeat(16), pacemaker: '2.1.5', corosync: '3.1.7', cfha: '0.1' },
    corosyncConf: conf,
    brokenLinks: [],
    trialStart: { state: 'accepted', because: '' },
    corosync: {
      'runtime.config.totem.token': '3000',
      'totem.transport': 'knet',
      'runtime.config.totem.consensus': '1200',
      'runtime.config.totem.interface.0.knet_ping_interval': '200',
      'runtime.votequorum.two_node': '1',
      'runtime.votequorum.expected_votes': '2',
    },
    units: [
      { name: 'pacemaker.service', isEnabled: true },
      { name: 'postgresql.service', isEnabled: false },
    ],
    runsSbd: false,
    clockMs: 0,
    clockErrorMs: 5,
    isClockSynchronised: true,
    endpointUser: 'cfha_health',
    files: { ...someFiles, hasLock: isPrimary },
    server: isPrimary ? aServer() : aServer({ isStandby: true, slots: [] }),
    refusedLogins: {},
    interfaces: [{ device: 'eth0', mac: isPrimary ? '02:77:00:00:00:0b' : '02:77:00:00:00:0c', addresses }],
    names: { db1: ['10.77.0.11'], db2: ['10.77.0.12'] },
    ipc: { uid: 107, systemUidMax: 999, isRemoved: true },
    isJournalVolatile: false,
    exclusiveNetworks: [],
    starters: [],
    automaticRestarts: [],
    automaticInstallations: [],
    tablespaces: [{ directory: '/srv/ts', state: 'ours' }],
    ...changes,
  };
}

const healthyTopics: Readonly<Record<string, unknown>> = {
  disks: [],
  lossy_links: [],
  cib_saved: true,
  placement: { defects: [] },
  replay: { replay: 'in time' },
  reach: { port: 5432, silent: {} },
  login: { primary: 'db1' },
  fence: { unit: 'cfha-watcher', devices: { fencing: { on: ['db1', 'db2'] } } },
  server: { defects: [], sorting: {}, rules: [[1, 'a']], own: [], unloaded: false, pending: [], unopenable: [] },
  application: { unopenable: [], barred: [], expiring: [], lax: [], wraparound: null, sequences: [] },
};

export type Topics = Readonly<Record<string, object>>;

/** Returns the measurements of a healthy node. A change replaces a list, and the named keys of an object. */
export function measure(changes: Topics = {}): Measurements[string] {
  const change = (value: unknown, more?: object) =>
    Array.isArray(more) || more === undefined ? (more ?? value) : { ...(value as object), ...more };
  return Object.fromEntries(
    Object.entries({ ...changes, ...healthyTopics }).map(([name, value]) => [
      name,
      { value: change(value, changes[name]), within: 9 },
    ]),
  );
}

export function facts(changes: Partial<InspectionFacts> = {}, cib = recorded): InspectionFacts {
  return {
    cib: parseCibFacts(cib, 'postgresql'),
    hosts: [aNode('db1'), aNode('db2', { restoreFailure: null })],
    unreachable: {},
    measurements: { db1: measure(), db2: measure() },
    statuses: [],
    drift: [],
    now: new Date(1000),
    ...changes,
  };
}

/** Returns what `cfha verify` reports under a code. */
export function findCode(code: string, of: InspectionFacts): readonly RatedFinding[] {
  return listFindings(judgeInspection(of)).filter((one) => one.code === code);
}

/**
 * Returns the recorded CIB with only these parameters of the agent. It has no fence device, and a second node only if
 * `peer` names one, so that an inspection of db1 contacts no other host.
 */
export function formatCibWith(parameters: Readonly<Record<string, string>>, peer?: string): string {
  const pairs = Object.entries(parameters).map(
    ([name, value]) => `<nvpair id="${name}" name="${name}" value="${escapeMarkup(value)}"/>`,
  );
  const cib =
    peer === undefined
      ? recorded.replaceAll(/<(node|node_state) id="2".*?<\/\1>/gs, '')
      : recorded.replaceAll('db2', peer);
  return cib
    .replace(/<primitive [^>]*class="stonith".*?<\/primitive>/s, '')
    .replace(/(?<=<instance_attributes id="postgresql-instance_attributes">).*?(?=<\/instance_attributes>)/s, () =>
      pairs.join(''),
    );
}

/** Returns the baseline of a drill on a healthy region; by default on the recorded one. */
export function aBaseline(found = facts()): RegionBaseline {
  const baseline = buildRegionBaseline({ ...found, database: 'vmdb_production', onNode: undefined });
  if (baseline === undefined) throw new Error('the recorded region is healthy');
  return baseline;
}
