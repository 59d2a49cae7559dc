// Pacemaker's fencer reads a secret option once, and keeps it until the configuration changes. So each new secret must
// change the CIB.
import { getOwn } from '../../../lib/own-property.ts';
import type { Configuration } from '../../../lib/pacemaker/cib/configuration.ts';
import type { RegionContext } from '../../context.ts';
import { digestSecrets } from '../../../region/inventory/fence-secrets.ts';
import { findNvpairDifferences, type CibDifference } from './difference.ts';

export function findFenceSecretDifferences({ spec, passwords }: RegionContext, found: Configuration): CibDifference[] {
  return Object.entries(passwords.fenceOptions ?? {}).flatMap(([id, secrets]) => {
    const wanted = { 'cfha-digest': digestSecrets(secrets, `${spec.region}/${id}`) };
    return findNvpairDifferences(
      `resource ${id}: meta`,
      [wanted, getOwn(found.resources, id)?.meta ?? {}],
      (pcs, pairs) => pcs.deviceMeta(id, pairs),
    );
  });
}
