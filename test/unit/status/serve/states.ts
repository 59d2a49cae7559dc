// States of a server, as cfha serve reads them.
import type { HealthCheckResult } from '../../../../status/serve/answer.ts';
import type { HealthState } from '../../../../lib/postgres/server/health-state.ts';
import type { SiteSummary } from '../../../../lib/pair/site-record.ts';
import type { RegionRecord } from '../../../../lib/pacemaker/status-record.ts';

const server = {
  version: 150014,
  started: '2026-12-18 19:30:00.123456+00:00',
  system: '7722846254789245594',
  timeline: 3,
  restartPending: false,
};

export const slot = {
  name: 'db2',
  active: true,
  lost: false,
  retainedBytes: 0,
  safeBytes: 4_294_967_296,
  backlogBytes: null,
};
const archive = { archived: 12, failed: 1, archivedAt: 1_797_622_200, failedAt: 1_797_622_100 };
const load = {
  transactionAge: 700,
  waiting: { count: 0, seconds: 0 },
  connections: { used: 90, max: 97 },
  slotLimit: '4GB',
};

export const primaryState: HealthState = {
  ...load,
  silentSeconds: undefined,
  inRecovery: false,
  mayWrite: true,
  lagBytes: undefined,
  lagSeconds: undefined,
  missingBytes: undefined,
  server,
  wal: { written: 50_398_408, received: undefined, replayed: undefined, replayedAt: undefined, replayPaused: false },
  standbys: [
    {
      user: 'replicator',
      name: 'db2',
      address: '10.0.0.12',
      state: 'streaming',
      sync: 'sync',
      priority: 1,
      missingBytes: 0,
      lagBytes: 64,
      lagSeconds: 0.01,
      flushSeconds: 0.002,
    },
  ],
  slots: [slot],
  archive,
};

export const standbyState: HealthState = {
  ...load,
  silentSeconds: 1,
  inRecovery: true,
  mayWrite: false,
  lagBytes: 2048,
  lagSeconds: 3.5,
  missingBytes: 48,
  server,
  standbys: [],
  slots: [],
  archive,
  wal: {
    written: undefined,
    received: 50_398_360,
    replayed: 50_396_360,
    replayedAt: '2026-12-18 20:00:00.000000+00:00',
    replayPaused: false,
  },
};

/** Returns the result of a check that has found this state. A primary has proved that it writes. */
export function findingWith(state: HealthState | undefined, more: Partial<HealthCheckResult> = {}): HealthCheckResult {
  return { state, failure: undefined, written: state?.inRecovery === false, gateOpen: true, ...more };
}

/** The record that db1, the primary, has written in a healthy region. */
export const regionRecord: RegionRecord = {
  name: 'region1',
  node: 'db1',
  port: 5432,
  writable: true,
  lossBytes: 0,
  problems: [],
  todo: null,
  quorate: true,
  maintenance: false,
  certificateExpiry: null,
  switchover: null,
  rejoins: [],
  drift: 0,
  disksNearlyFull: 0,
  feedService: 'working',
  fenceProof: null,
  status: null,
  fencing: { enabled: true, devices: [{ id: 'fence-db1', failed: false }], last: null },
  nodes: [
    { name: 'db1', address: '10.0.0.11', online: true, role: 'primary', sync: null, failures: 0, rejoining: false },
    { name: 'db2', address: '10.0.0.12', online: true, role: 'standby', sync: 'sync', failures: 0, rejoining: false },
  ],
};

/** What db1, the primary, has recorded in a healthy pair of sites. */
export const siteSummary: SiteSummary = {
  writable: true,
  isFailoverReady: true,
  lossBytes: 48,
  todo: null,
  problems: [],
  epoch: 4,
  voters: { holdsLease: true, epoch: 4, needed: 1, witnesses: [{ address: '10.0.0.13', answers: true }] },
};
