// Declares the region-file keys `postgres.roles` and `postgres.databases`.
import {
  trueOrFalse,
  integer,
  key,
  valueList,
  mapping,
  oneOf,
  passwordSourceSchema,
  text,
} from '../../../lib/config-file/values.ts';
import { anyRoleName, databaseName, roleName } from './names.ts';

const omittedPrivilegeText = 'revoked if the last applied file gave it, else unchanged; a new role lacks the right';

export const rolesSchema = valueList(
  mapping({
    name: key(roleName, 'name of the role; the owner of `postgres.database` may be listed too, without a password'),
    password: key(
      passwordSourceSchema.optional(),
      'password of the role; the server gets a SCRAM verifier',
      'unchanged; a new role has no password',
    ),
    login: key(
      trueOrFalse.optional(),
      'whether the role may log in',
      'true for a new role, and if the last applied file had false; else unchanged',
    ),
    superuser: key(
      trueOrFalse.optional(),
      'whether the role is a superuser, who can [run programs on the nodes](internals/threat-model.md#what-is-not-defended)',
      `${omittedPrivilegeText}, except [ManageIQ’s owner](build/manageiq.md#the-preset)`,
    ),
    createdb: key(trueOrFalse.optional(), 'whether the role may create databases', omittedPrivilegeText),
    createrole: key(trueOrFalse.optional(), 'whether the role may create roles', omittedPrivilegeText),
    replication: key(
      trueOrFalse.optional(),
      'whether the role may replicate and take base backups',
      omittedPrivilegeText,
    ),
    connections: key(
      integer(1, 10_000).optional(),
      'connection limit of the role',
      'lifted if the last applied file set it, else unchanged; a new role has no limit',
    ),
    member_of: key(
      valueList(anyRoleName, 'a list of roles', [0, 100]).default([]),
      'roles of which this role is a member: roles defined in this file, or predefined roles such as `pg_monitor`',
      'none; a membership that the last applied file gave is revoked',
    ),
  }),
  'a list of roles, each { name, password, … }',
  [0, 200],
);

const encodings = [
  'UTF8',
  'SQL_ASCII',
  'EUC_CN',
  'EUC_JIS_2004',
  'EUC_JP',
  'EUC_KR',
  'EUC_TW',
  'ISO_8859_5',
  'ISO_8859_6',
  'ISO_8859_7',
  'ISO_8859_8',
  'KOI8R',
  'KOI8U',
  'LATIN1',
  'LATIN2',
  'LATIN3',
  'LATIN4',
  'LATIN5',
  'LATIN6',
  'LATIN7',
  'LATIN8',
  'LATIN9',
  'LATIN10',
  'WIN866',
  'WIN874',
  'WIN1250',
  'WIN1251',
  'WIN1252',
  'WIN1253',
  'WIN1254',
  'WIN1255',
  'WIN1256',
  'WIN1257',
  'WIN1258',
] as const;

/** The declaration of the key `extensions`, which `postgres.database` and each entry of `postgres.databases` have. */
export const extensionsKey = key(
  valueList(
    text('the name of an extension, such as pg_trgm', /^[a-z][a-z0-9_-]{0,62}$/),
    'a list of extensions',
    [0, 100],
  ).default([]),
  'extensions of the database, in its schema `public`; their packages must be installed on all nodes',
  'none; cfha drops no extension',
);

export const databasesSchema = valueList(
  mapping({
    name: key(databaseName, 'name of the database'),
    owner: key(roleName, 'role that owns the database: one of `postgres.roles`, or the owner of `postgres.database`'),
    encoding: key(oneOf(encodings).default('UTF8'), 'encoding of a new database', 'UTF8'),
    locale: key(
      text('the name of a locale, such as C.UTF-8', /^[A-Za-z0-9_.@-]+$/).optional(),
      'locale of a new database',
      '`postgres.locale`',
    ),
    extensions: extensionsKey,
  }),
  'a list of databases, each { name, owner }',
  [0, 200],
);
