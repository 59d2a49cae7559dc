// The codes of `cfha feed init`, each with its meaning and its remedy. A finding adds the names and the exact command.

export const feedFindings = {
  FEED_SILENT: {
    text: 'a region does not answer, refuses the login, or is the global database itself',
    remedy: 'Check the server, its address in the feed file, and the password file.',
  },
  NOT_PRIMARY: {
    text: 'the server is a standby',
    remedy: 'In the feed file, use an address that leads to the primary, such as the virtual IP.',
  },
  FEED_RIGHTS: {
    text: 'a role of the feed file may not subscribe, publish or read all rows',
    remedy:
      'Use a superuser for the global database. For a region, use the owner of the database and its tables. With row security, `login.user` needs `BYPASSRLS`.',
  },
  FEED_STANDBYS: {
    text: 'the standbys of the global database are asynchronous, so its failover can lose rows',
    remedy: 'Use `rep_mode=sync` there, or run `cfha feed repair` after each failover.',
  },
  FEED_FAILOVER: {
    text: 'a failover of the region stops the feed, because no standby has the slot',
    remedy: 'Use PostgreSQL 17 or later on both sides, or run `cfha feed repair` after each failover.',
  },
  FEED_LOGIN: {
    text: 'the global server cannot log in to the region for replication',
    remedy:
      'Provide a role with `LOGIN` and `REPLICATION`, its rule in pg_hba.conf, and its line in the password file.',
  },
  FEED_ADDRESS: {
    text: 'the subscription connects to another address than the feed file has',
    remedy: 'Use the virtual IP of the region in both.',
  },
  FEED_TLS: {
    text: 'the global server does not verify the certificate of the region',
    remedy: 'Set `ca` for the region in the feed file, and run `cfha feed init`.',
  },
  TABLES: {
    text: 'the tables of the feed file differ from those of the publication or the region, or none is left',
    remedy: 'Correct the names in the feed file, or let `cfha feed init` change the publication.',
  },
  TRUNCATE: {
    text: 'the publication sends TRUNCATE, which removes the rows of all regions from a global table',
    remedy: 'In the region, run the `alter publication` of the message.',
  },
  IDENTITY: {
    text: 'a table has no primary key, so an UPDATE or DELETE in the region would fail',
    remedy: 'Add a primary key, set a replica identity, or exclude the table.',
  },
  IDS: {
    text: 'a table or its sequence has IDs outside the range of its region',
    remedy:
      'Correct the number of the region, or restart the sequence. Two regions with the same IDs cannot be merged.',
  },
  SCHEMA: {
    text: 'a table differs between the region and the global database',
    remedy: 'Bring both databases to the same version of the application, or exclude the table.',
  },
  UNIQUE: {
    text: 'a unique index has no ID and no UUID, so equal values of two regions stop the feed',
    remedy: 'Make sure that the values differ, or drop the index in the global database.',
  },
  REGION_ROWS: {
    text: 'a table has no numeric column id, so a repair cannot tell which rows are the region’s',
    remedy: 'Set `region_rows` for the table in each region of the feed file.',
  },
  ROW_FILTER: {
    text: 'the region cannot apply the row filters',
    remedy: 'Use PostgreSQL 15 or later. Filter only by columns of the replica identity.',
  },
  OCCUPIED: {
    text: 'the global database already has rows of the region, or rows whose region is unknown',
    remedy:
      '`--replace-region NUMBER` deletes the rows of a region there, and copies them again. For rows of an unknown region, set `region_rows`.',
  },
  SLOT_TAKEN: {
    text: 'the region already has a slot of this name, which another database may be using',
    remedy: 'Choose a name such as `region_10_b` with the key `subscription`, or drop the slot if nothing uses it.',
  },
  SUBSCRIPTION_NAME: {
    text: 'ManageIQ reads another region’s number from the name of the subscription',
    remedy: 'Use a name that starts with `region_NUMBER_`.',
  },
  MIGRATIONS: {
    text: 'ManageIQ’s `db:migrate` cannot keep the regions and the global database in step',
    remedy: 'Make ManageIQ’s role a superuser in all databases, and replicate all rows of `schema_migrations_ran`.',
  },
  FEED_PAUSED: {
    text: 'the subscription is disabled, and the region retains its WAL',
    remedy: 'Run `cfha feed resume --region NUMBER`.',
  },
} as const;

/** The findings that the status, the agent or bootstrap declares. */
export const sharedFeedFindings = ['SETTING_TOO_LOW', 'SLOT_LOST', 'SLOTS_UNLIMITED', 'VERSION_UNSUPPORTED'] as const;

export type FindingCode = keyof typeof feedFindings | (typeof sharedFeedFindings)[number];
