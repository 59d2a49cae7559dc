// What is wrong if a check fails, for `cfha explain CODE`. The check itself states the condition that must hold.

export type FaultsByCode = Readonly<Record<string, string>>;

export const pairCheckFaults: FaultsByCode = {
  SITES_ANSWER: 'a site does not answer over ssh',
  SITES_SYSTEM: 'the sites have different system identifiers, so neither can be the other’s standby',
  SITES_VERSION: 'the sites have different versions of PostgreSQL',
  SITES_CFHA: 'the sites have different versions of cfha',
  ROLES: 'the first site is not a primary that admits clients, or the second is not a standby that blocks them',
  STREAMS: 'the standby does not stream from the primary',
  LAG: 'the replication lag is 16 MB or more',
  WITNESSES: 'a witness does not answer, or the pair has none to vote on which site may accept clients',
  EPOCHS: 'the witnesses and the primary disagree on the epoch, the number that rises with each change of the primary',
  OUTSIDE: 'the witnesses cannot reach the primary’s port, so clients may not reach it either',
  WATCH: 'the failover service cfha-global-watch is stopped on a site, or does not start at boot',
  BOOT: 'a site’s PostgreSQL starts at boot, even if the other site has taken over',
  PASSFILE: 'the password file is missing, or has the wrong owner or mode',
  ARCHIVE: 'the primary has not archived its last complete WAL segment',
  ARCHIVE_READ: 'a site cannot read the first site’s WAL archive',
  KEPT: 'a site does not retain the WAL that the other site needs to rejoin, or has no limit for that WAL',
  SPACE: 'the data volume has no room for a base backup',
  CLOCKS: 'the sites’ clocks differ by 2 s or more',
};
