// Selects the changes of settings that the region file has not asked for. Pure.
import type { Values } from '../../server/setting-changes/former-server.ts';
import type { SettingChange } from '../../../region/messages.ts';
import type { RegionContext } from '../../context.ts';
import { deriveCarryRules } from '../physical/settings.ts';
import type { Difference } from './difference.ts';

/** Settings that PostgreSQL has removed since 9.2, each with the setting that took over its task. */
const successors = new Map([
  ['checkpoint_segments', 'max_wal_size'],
  ['force_parallel_mode', 'debug_parallel_query'],
  ['min_parallel_relation_size', 'min_parallel_table_scan_size'],
  ['unix_socket_directory', 'unix_socket_directories'],
  ['wal_keep_segments', 'wal_keep_size'],
]);

/** The places on the old host, and what initdb fixes. host-ties.ts judges TLS. */
const ofHost = /^(ssl(_\w+)?|log_directory|cluster_name|krb_server_keyfile|data_checksums|wal_segment_size)$/;

/** `postgres.memory` derives these, but who sets them on a server has measured its queries. */
const tunedNames = ['work_mem', 'maintenance_work_mem'];

/** `changes`: all that the move causes. `configured`: the settings that the old server sets. */
export function listSettingDifferences(
  context: RegionContext,
  changes: readonly SettingChange[],
  configured: Values,
): readonly Difference[] {
  const { reserved, chosen, defaults } = deriveCarryRules(context);
  const isRegions = (name: string): boolean =>
    reserved.includes(name) || chosen.includes(name) || (Object.hasOwn(defaults, name) && !tunedNames.includes(name));
  return changes
    .filter(({ name }) => configured.has(name) && !ofHost.test(name))
    .filter(({ name }) => !isRegions(name) && !isRegions(successors.get(name) ?? name))
    .map(({ name, before, after }) => ({
      says: `the setting ${name} is ${before ?? 'unset'} today, and ${after ?? 'does not exist'} in the region`,
      remedy:
        after === null && !successors.has(name)
          ? 'Check that no application needs it'
          : `Write a value for ${successors.get(name) ?? name} into postgres.settings`,
    }));
}
