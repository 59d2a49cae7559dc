// The places of a restored region's tablespaces. A tablespace keeps its location if that is free
// (node/data/free-location.ts). Any other goes beside the data directory. Root creates no directory, because the
// locations come from the archive.
import { cleanLine } from '../../lib/host/foreign-text.ts';
import { callNode } from '../../lib/host/hosts.ts';
import type { Facts } from '../look/facts.ts';
import { measurePlaces } from '../source/look/places.ts';
import type { Message } from '../../region/messages.ts';
import { listPlaceFindings } from '../source/findings/placement.ts';
import { isStorageUnmounted } from '../preflight/preflight.ts';
import type { Inspector, PlannedRestore } from './inspection.ts';
import { freeLocationsCall } from '../../node/data/free-location.ts';
import { serviceUser } from '../server/data-directory.ts';

/** Returns the findings about the directories and the room that a restore needs on each node. */
export async function checkPlaces(
  { context, hosts }: Inspector,
  plan: PlannedRestore,
  facts: Facts,
): Promise<Message[]> {
  const { first, data, building } = context.layout;
  const locations = plan.tablespaces.map(({ location }) => location);
  const request = { locations, data, building };
  const isFree = await callNode(hosts, { on: first.name, user: serviceUser }, freeLocationsCall, request);
  const tablespaces = plan.tablespaces.map((one, n) => ({
    ...one,
    chosen: isFree[n] ? cleanLine(one.location) : `${data}.tablespaces/${one.oid}`,
  }));
  const findings = tablespaces
    .filter((_, n) => !isFree[n])
    .map(({ location, chosen }): Message => ({
      code: 'BACKUP_TABLESPACE_MOVES',
      host: first.name,
      location: cleanLine(location),
      chosen,
    }));
  const bytes = tablespaces.reduce((rest, one) => rest - one.bytes, plan.bytes);
  const places = tablespaces.map(({ chosen }) => chosen);
  // Storage that bootstrap has yet to create cannot be measured.
  for (const [name] of Object.entries(facts.hosts).filter(([, host]) => !isStorageUnmounted(host))) {
    const found = await measurePlaces(context, hosts, name, places);
    findings.push(...listPlaceFindings(name, { bytes, tablespaces }, found));
  }
  return findings;
}
