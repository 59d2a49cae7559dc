// What the region file will do to the logins of a moved server.
import { X509Certificate } from 'node:crypto';
import * as z from 'zod';
import { getOwn } from '../../../lib/own-property.ts';
import { matchesMd5Verifier, matchesVerifier } from '../../../lib/postgres/sql/password-verifier.ts';
import type { AccessRule } from '../../../region/access/access-file.ts';
import { needsScram } from '../../../region/access/password-form.ts';
import { listRegionRules } from '../../../region/access/region-rules.ts';
import { usesTls } from '../../../region/file/schema.ts';
import { certificateFilePath } from '../../../region/inventory/paths.ts';
import type { RegionContext } from '../../context.ts';
import { listPortOpenings } from '../../network/port-openings.ts';
import { listRolePasswords, listRoles } from '../../database/roles.ts';
import { parseRules } from '../access/old-access.ts';
import { listDatabases } from '../../database/roles.ts';
import type { Picture, Role } from './picture.ts';

const wantedRoleSchema = z.object({
  name: z.string(),
  /** As the region file has it, and as cfha would store it. */
  password: z.object({ given: z.string(), verifier: z.string() }).optional(),
  member_of: z.array(z.string()).readonly(),
  login: z.boolean().optional(),
  superuser: z.boolean().optional(),
  createdb: z.boolean().optional(),
  createrole: z.boolean().optional(),
  replication: z.boolean().optional(),
  connections: z.number().optional(),
});

export const wishesSchema = z.object({
  /** The lines of pg_hba.conf: those of the cluster and of `postgres.access`, and those of `postgres.clients`. */
  firstRules: z.array(z.string()).readonly(),
  lastRules: z.array(z.string()).readonly(),
  roles: z.array(wantedRoleSchema).readonly(),
  databases: z.array(z.object({ name: z.string(), owner: z.string() })).readonly(),
  replicationUser: z.string(),
  hasTls: z.boolean(),
  /** The issuer of the nodes' certificates, if that is not cfha. */
  issuer: z.string().optional(),
  /** The clients that the region's firewall admits; undefined without a firewall. */
  admitted: z.array(z.string()).readonly().optional(),
});

export type Wishes = Readonly<z.infer<typeof wishesSchema>>;

function findIssuer({ spec, layout, certificateFiles }: RegionContext): string | undefined {
  const files = getOwn(certificateFiles, layout.first.name) ?? [];
  const pem = files.find(({ path }) => path === certificateFilePath(layout))?.content ?? '';
  return spec.tls !== undefined || pem === '' ? undefined : new X509Certificate(pem).issuer;
}

/** The result has passwords. */
export function describeWishes(context: RegionContext): Wishes {
  const { spec, passwords, verifiers } = context;
  const rules = listRegionRules(spec, passwords.access);
  const given = listRolePasswords(spec, passwords);
  const describePassword = (name: string): Wishes['roles'][number]['password'] => {
    const password = getOwn(given, name);
    const verifier = getOwn(verifiers, name);
    return password === undefined || verifier === undefined ? undefined : { given: password, verifier };
  };
  const port = String(spec.postgres.port);
  return {
    firstRules: rules.filter(({ isLast }) => isLast !== true).map(({ text }) => text),
    lastRules: rules.filter(({ isLast }) => isLast === true).map(({ text }) => text),
    roles: listRoles(spec).map((role) => ({ ...role, password: describePassword(role.name) })),
    databases: listDatabases(spec).map(({ name, owner }) => ({ name, owner })),
    replicationUser: spec.postgres.replication.user,
    hasTls: usesTls(spec),
    issuer: findIssuer(context),
    admitted: spec.firewall && listPortOpenings(spec).find(({ ports }) => ports === port)?.from,
  };
}

type WantedRole = Wishes['roles'][number];

function predictPassword(role: Role, { password }: WantedRole, mustBeScram: boolean): string | null {
  if (password === undefined) return role.password;
  const stored = role.password ?? '';
  if (matchesVerifier(stored, password.given)) return stored;
  const isKept = !mustBeScram && matchesMd5Verifier(stored, { role: role.name, password: password.given });
  return isKept ? stored : password.verifier;
}

function predictRole(role: Role, wishes: Wishes, carried: readonly AccessRule[]): Role {
  const wanted = wishes.roles.find(({ name }) => name === role.name);
  if (wanted === undefined) return role;
  const rules = { first: parseRules(wishes.firstRules), carried, last: parseRules(wishes.lastRules) };
  return {
    name: role.name,
    password: predictPassword(role, wanted, needsScram(role.name, rules)),
    groups: [...new Set([...role.groups, ...wanted.member_of])],
    login: wanted.login ?? role.login,
    superuser: wanted.superuser ?? role.superuser,
    createdb: wanted.createdb ?? role.createdb,
    createrole: wanted.createrole ?? role.createrole,
    replication: wanted.replication ?? role.replication,
    connections: wanted.connections ?? role.connections,
  };
}

/** Returns the old server as the region will run it, without the roles and databases that are new. */
export function predictPicture(old: Picture, wishes: Wishes, hasTls: boolean): Picture {
  return {
    roles: old.roles.map((role) => predictRole(role, wishes, old.rules)),
    databases: old.databases.map((one) => wishes.databases.find(({ name }) => name === one.name) ?? one),
    rules: [...parseRules(wishes.firstRules), ...old.rules, ...parseRules(wishes.lastRules)],
    maps: old.maps,
    hasTls,
  };
}
