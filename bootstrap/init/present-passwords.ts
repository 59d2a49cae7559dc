// Finds the passwords that are readable in the CIB of a running cluster. The derived region file refers to password
// files instead of containing these passwords.
import type { NamedResource } from '../../lib/pacemaker/cib/configuration.ts';
import { parseConninfoOrEmpty } from '../../lib/postgres/client/conninfo.ts';
import { hiddenValue } from '../../lib/pacemaker/fencing/agent-call.ts';
import { singleDeviceName } from '../../region/inventory/fence-devices.ts';

/** A password and the name of its file. The file is written into the directory of the region file. */
export type PasswordFile = { readonly file: string; readonly password: string };

export const replicationPasswordFile = 'replicator.password';

export const fencePasswordFile = (id: string): string =>
  id === singleDeviceName ? 'fencing.password' : `${id}.password`;

export function findCibPasswords(database: NamedResource, fences: readonly NamedResource[]): PasswordFile[] {
  const found = [
    { file: replicationPasswordFile, password: parseReplicationPassword(database) },
    ...fences.map(({ id, attributes }) => ({
      file: fencePasswordFile(id),
      password: attributes['password'] ?? attributes['passwd'],
    })),
  ];
  return found.flatMap(({ file, password }) =>
    password === undefined || password === hiddenValue ? [] : [{ file, password }],
  );
}

function parseReplicationPassword({ attributes }: NamedResource): string | undefined {
  return parseConninfoOrEmpty(attributes['primary_conninfo_opt'])['password'];
}
