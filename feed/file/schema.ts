// Declares the keys of a feed file: the global database, the regions, and which tables are replicated.
// docs/sites/feed.md describes the keys.
import type * as z from 'zod';
import {
  absolutePath,
  filePath,
  integer,
  key,
  mapping,
  oneOf,
  text,
  valueList,
  valueMap,
} from '../../lib/config-file/values.ts';
import { sslModes } from '../rules/desired/tls.ts';
import { idsPerRegion, maxRegion } from '../rules/region-ids.ts';
import { excludePresetNames } from './exclude-presets.ts';

const objectName = text('a name of at most 63 characters, without quotes', /^[^"'\\\p{Cc}]{1,63}$/u);
const tableName = text('the name of a table, of at most 63 characters', /^\P{Cc}{1,63}$/u);
const slotName = text('at most 63 lower-case letters, digits and _', /^[a-z0-9_]{1,63}$/);
const host = text(
  'a host name, an address, or the directory of a Unix socket',
  /^(\/[^\n\r\0]*|[A-Za-z0-9][A-Za-z0-9._-]*|[0-9A-Fa-f:.]+)$/,
);

const serverKeys = {
  host: key(host, 'address of the primary; for a region, the virtual IP'),
  port: key(integer(1, 65535).default(5432), 'port of PostgreSQL', '5432'),
  database: key(objectName.default('vmdb_production'), 'name of the database', 'vmdb_production'),
  user: key(objectName, 'role with which cfha logs in'),
  ca: key(
    absolutePath.optional(),
    'certificate of the CA that has signed the server’s certificate',
    'the certificate is not verified',
  ),
  sslmode: key(
    oneOf(sslModes).optional(),
    'use of TLS, as in libpq; verify-ca accepts a certificate of `ca` for any host name',
    'verify-full with `ca`; otherwise `cfha feed init` requires TLS, and gives the subscription that mode',
  ),
  password_auth: key(
    oneOf(['scram-sha-256', 'md5']).optional(),
    'weakest method by which the server may ask for a password',
    'scram-sha-256',
  ),
};

const conditionsByTable = valueMap(
  tableName,
  text('an SQL condition', /\S/),
  'a mapping from tables to SQL conditions',
).default({});

const tableSelectionKeys = {
  exclude_presets: key(
    valueList(oneOf(excludePresetNames), 'a list of presets', [0, 10]).default([]),
    'predefined lists of tables that are not replicated',
    'none',
  ),
  exclude_tables: key(
    valueList(tableName, 'a list of tables', [0, 10_000]).default([]),
    'further tables that are not replicated',
    'none',
  ),
  row_filters: key(
    conditionsByTable,
    'SQL condition that a table’s rows must meet to be replicated; PostgreSQL 15 and later',
    'all rows',
  ),
};

const region = mapping({
  number: key(integer(0, maxRegion), `number of the region: its IDs start at this number × ${idsPerRegion}`),
  ...serverKeys,
  ...tableSelectionKeys,
  region_rows: key(
    conditionsByTable,
    'SQL condition for the rows of a global table that are this region’s',
    'the rows whose `id` is in the region’s range',
  ),
  nodes: key(
    valueList(host, 'a list of addresses', [1, 10]).optional(),
    'addresses of all nodes of the region, where cfha looks for copies of the slot',
    'the addresses of the streaming standbys',
  ),
  subscription: key(slotName.optional(), 'name of the subscription and its slot', 'region_NUMBER_subscription'),
});

export const feedSchema = mapping({
  passfile: key(filePath, 'password file of libpq with the passwords of all roles; only its owner may read it'),
  global: key(mapping(serverKeys), 'the global database; `user` must be a superuser'),
  regions: key(
    valueList(region, 'a list of regions', [1, 100]),
    'the regions whose rows are replicated to the global database',
  ),
  login: key(
    mapping({
      user: key(
        objectName.default('cfha_feed'),
        'role with which the global server logs in at each region',
        'cfha_feed',
      ),
      passfile: key(
        absolutePath.optional(),
        'password file on the servers of the global database',
        'the global database stores the password, which its superusers can read',
      ),
    }).prefault({}),
    'how the global server logs in at the regions',
    'cfha_feed',
  ),
  publication: key(objectName.default('miq'), 'name of the publication in each region', 'miq'),
  ...tableSelectionKeys,
});

/** The content of a valid feed file, with the defaults of missing keys. */
export type FeedSpec = z.infer<typeof feedSchema>;
export type RegionSpec = FeedSpec['regions'][number];
export type ServerSpec = FeedSpec['global'];
