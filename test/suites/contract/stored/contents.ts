// What each release is given to store, and what today's code must therefore read.
export const resource = 'postgresql';
export const systemId = '7412345678901234567';
export const recordLocation = { resource, stateFolder: '/var/lib/cfha/cfpgsql' };

export const vote = { epoch: 7, holder: 'second', attempt: 'a1b2', leaseMs: 6000 };
export const siteState = { epoch: 7, requested: 8, followed: 6, failures: 2 };
export const rejoinJob = {
  environment: { OCF_RESOURCE_INSTANCE: resource },
  failed: { code: 'NOT_RUNNING', action: 'start' },
};
export const rewind = { name: '3-0_5000060', record: { systemId, end: '0/50001A8', noRewind: 'WAL is missing' } };
export const failedBackup = { primary: 'db1', error: 'disk full', words: 'No space left on device', byConsent: true };
export const jobResult = { endedAt: 1_798_000_000, succeededAt: 1_797_000_000, problem: 'the archive is full' };
export const feedRecord = { system: systemId, timeline: 3, globalTimeline: 2, isCompared: false };
export const standbys = ['db2', 'db-3'];

export const procedure = {
  stamp: '20261224T120000Z',
  primary: 'db1',
  successor: 'db2',
  promotions: `00000003-${systemId},`,
  from: { data: '/srv/15', bindir: '/usr/lib/postgresql/15/bin' },
  to: { data: '/srv/17', bindir: '/usr/lib/postgresql/17/bin' },
  target: [],
};

/** 0.1.0 had neither backups, procedures, feeds nor a history. */
export const isFirstRelease = (release: string): boolean => release === 'effaa58e';
