// Two sites made of data.
import type { Facts, RegionFacts } from '../../../sites/rules/facts.ts';
import type { VoterReport, VoterReports } from '../../../sites/lease/voter.ts';

/** A global.yaml that is right. */
export const aGlobalFile = {
  first: { host: 'db1', address: '10.77.0.11' },
  second: { host: 'db2', address: '10.77.0.12' },
  database: { name: 'vmdb_production', user: 'cloudforms', passfile: '/var/lib/postgresql/.pgpass' },
  postgres: { programs: '/usr/lib/postgresql/15/bin', data: '/srv/pg/main', service: 'postgresql@15-main' },
  archive: { write: '/srv/archive', read: '/srv/archive-of-other' },
  witnesses: { secret: { file: 'witness.secret' }, hosts: ['10.77.0.21', '10.77.0.22', '10.77.0.23'] },
};

/** The second site, a healthy standby of the first, with three witnesses. */
export const aStandby: Facts = {
  site: 'second',
  hosts: { first: 'db1', second: 'db2' },
  server: 'standby',
  timeline: 1,
  systemId: '7',
  streams: true,
  loss: { ms: 2000, bytes: 0, silentMs: 0 },
  lossLimit: { ms: 33_000, bytes: 16 * 2 ** 20 },
  startsAs: 'standby',
  other: { answers: true, inRecovery: false, timeline: 1, systemId: '7', position: 100n },
  state: { epoch: 0, requested: 0, followed: 1, failures: 0 },
  reports: allSay({ epoch: 1, holder: 'first', waitMs: 900 }),
  gate: 'closed',
  limit: 2,
  passfile: 'private',
};

/** The first site, the primary of the first epoch. */
export const aPrimary: Facts = {
  ...aStandby,
  site: 'first',
  server: 'primary',
  streams: false,
  startsAs: 'primary',
  other: { answers: true, inRecovery: true, timeline: 1, systemId: '7', position: 100n },
  state: { epoch: 1, requested: 1, followed: 0, failures: 0 },
  gate: 'open',
};

/**
 * The primary of the region dc1, which is the first site. Pacemaker has just promoted this node, so its gate is still
 * closed.
 */
export const aPromotedNode: Facts = {
  ...aPrimary,
  hosts: { first: 'dc1', second: 'db2' },
  state: { ...aStandby.state, followed: 0 },
  gate: 'closed',
  region: { node: 'db4', role: 'leading', isPromoted: true },
};

/** A standby node of the region that is `site`. */
export function aStandbyNode(site: Facts['site'], role: RegionFacts['role']): Facts {
  return { ...aStandby, site, region: { node: 'db4', role, isPromoted: false } };
}

export const silent: Facts['other'] = { answers: false, because: 'connect ETIMEDOUT' };
export const refusing: Facts['other'] = { answers: false, because: 'too many clients', isAlive: true };

/** All voters say the same. */
export function allSay(says: (Omit<VoterReport, 'renewed'> & { renewed?: boolean }) | undefined): VoterReports {
  const view = says && { renewed: true, ...says };
  return { own: view, other: view, witnesses: [view, view, view], lying: 1 };
}

export const hungStorage = { state: 'stalled', seconds: 30, limitSeconds: 30, detail: '/srv/pg/main' } as const;
