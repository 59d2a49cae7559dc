// Adds the region-file keys that an application needs: `postgres.application: manageiq`.
import { isNetwork } from '../../lib/host/network/address.ts';
import { toList, toMapping, toText, type UntypedMapping } from './consistency/untyped-values.ts';
import { manageiqSettings } from './manageiq.ts';

/**
 * Returns the region file with the keys added that the application in `postgres.application` needs. Existing keys stay
 * as they are.
 */
export function addApplicationKeys(file: unknown): unknown {
  const top = toMapping(file);
  const postgres = toMapping(top['postgres']);
  return postgres['application'] === 'manageiq' ? { ...top, postgres: addManageiqKeys(postgres) } : file;
}

/**
 * Returns `postgres` for `cfha init --preset manageiq`. The owner's rights are explicit keys, so that a reader of the
 * file sees them.
 */
export function spellOutManageiqKeys(postgres: UntypedMapping): UntypedMapping {
  const roles = [{ name: toMapping(postgres['database'])['owner'], superuser: false }];
  return addManageiqKeys({ ...postgres, application: 'manageiq', roles });
}

/**
 * Adds ManageIQ's settings, and lets the database owner create databases and connect to the database `postgres`.
 * ManageIQ's set-up needs both rights to drop and create its database.
 * https://github.com/ManageIQ/manageiq/blob/master/lib/tasks/evm_dba.rake
 */
function addManageiqKeys(postgres: UntypedMapping): UntypedMapping {
  const owner = toText(toMapping(postgres['database'])['owner']);
  if (owner === undefined) return postgres;
  const networks = toList(postgres['clients']).filter((one) => isNetwork(String(one)));
  return {
    ...postgres,
    settings: addDefaults(postgres['settings'], manageiqSettings),
    roles: mapOptionalList(postgres['roles'], (roles) => allowCreatedb(roles, owner)),
    access: mapOptionalList(postgres['access'], (rules) => [
      ...rules,
      ...networks.map((address) => ({ database: 'postgres', role: owner, address })),
    ]),
  };
}

/**
 * Adds the keys of `defaults` that a mapping of the region file lacks. A value that is not a mapping is returned
 * unchanged, so that the validation reports its wrong type.
 */
function addDefaults(mapping: unknown, defaults: UntypedMapping): unknown {
  return mapping === undefined || toMapping(mapping) === mapping ? { ...defaults, ...toMapping(mapping) } : mapping;
}

/**
 * Returns a list of the region file after `change` is applied. A missing list counts as empty. A value of another type
 * is returned unchanged, so that the validation reports it.
 */
function mapOptionalList(list: unknown, change: (list: readonly unknown[]) => unknown): unknown {
  return list === undefined || Array.isArray(list) ? change(toList(list)) : list;
}

/**
 * Returns `postgres.roles` with `createdb: true` for the owner, unless the owner's entry sets `createdb`. Adds that
 * entry if it is missing.
 */
function allowCreatedb(roles: readonly unknown[], owner: string): readonly unknown[] {
  const isOwner = (role: unknown) => toMapping(role)['name'] === owner;
  if (!roles.some(isOwner)) return [...roles, { name: owner, createdb: true }];
  return roles.map((role) => (isOwner(role) ? { name: owner, createdb: true, ...toMapping(role) } : role));
}
