// Runs the preflight's inspections of the region's archive, and of the backups in `postgres.source.backup`.
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import { callNode } from '../../../lib/host/hosts.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { freeLocationsCall } from '../../../lib/node/data/free-location.ts';
import type { RegionSpec } from '../../../region/file/schema.ts';
import type { Facts, HostFacts } from '../../look/facts.ts';
import type { Message } from '../../../region/messages.ts';
import { isRegionBuilt, isStorageUnmounted } from '../../preflight/preflight.ts';
import { serviceUser } from '../../server/data-directory.ts';
import { listPlaceFindings } from '../findings/placement.ts';
import { measurePlaces } from '../look/places.ts';
import {
  findBackupSource,
  findOwnPlace,
  isWrittenByRegion,
  keepsSystemId,
  type BackupPlace,
  type BackupSource,
} from './backup-source.ts';
import { listForeignArchiveFindings, listRestoreFindings } from './findings.ts';
import { inspectPlace, type Inspector, type PlannedRestore } from './inspection.ts';
import { lacksRoutes } from './read-only-view.ts';
import { findRepository } from '../../../region/repository/repository.ts';
import { collectRepositoryFindings } from '../../backup/repository/preflight.ts';
import { compareSourceSettings } from '../../server/setting-changes/preflight.ts';

/**
 * Returns the findings about the region's archive. Until the first node has its data, also those about
 * `postgres.source.backup`.
 */
export async function collectArchiveFindings(inspector: Inspector, facts: Facts): Promise<Message[]> {
  const { context } = inspector;
  const first = getOwn(facts.hosts, context.layout.first.name);
  // Without the built executable, the preflight fails with NOT_BUILT. A pair of sites has archives of its own.
  if (first === undefined || context.executable.path === '' || context.spec.pair !== undefined) return [];
  const ofRepositories = await collectRepositoryFindings(inspector, facts);
  // A repository that cannot be opened would be reported a second time, as one without backups.
  if (ofRepositories.some(({ code }) => code !== 'REPOSITORY_KEY_NEW')) return ofRepositories;
  return [...ofRepositories, ...(await checkArchives(inspector, first, facts))];
}

/** Returns the region's own place, unless that is a repository, which has its own checks. */
const findOwnArchive = (spec: RegionSpec): BackupPlace | undefined =>
  findRepository(spec) === undefined ? findOwnPlace(spec) : undefined;

async function checkArchives(inspector: Inspector, first: HostFacts, facts: Facts): Promise<Message[]> {
  const { context } = inspector;
  if (first.data.state === 'ours') return checkArchiveOfData(inspector, first, first.data.systemId);
  if (isRegionBuilt(context, facts)) return [];
  const source = findBackupSource(context.spec);
  return source === undefined ? checkArchiveOfNewData(inspector) : checkBackupSource(inspector, source, facts);
}

const isUnmounted = ({ mount, name }: BackupPlace, { folders }: HostFacts): boolean =>
  mount !== undefined && getOwn(folders, name)?.from === undefined;

async function checkArchiveOfData(inspector: Inspector, host: HostFacts, systemId: string): Promise<Message[]> {
  const place = findOwnPlace(inspector.context.spec);
  if (place?.tool !== 'cfha') return [];
  const mark = isUnmounted(place, host) ? (await inspectPlace(inspector, place)).mark : host.archive;
  return mark === undefined || mark.systemId === systemId ? [] : [{ code: 'ARCHIVE_OF_OTHER', place: place.name }];
}

/**
 * An archive that cannot be read yet is no finding: bootstrap creates it, or mounts it and tests it then
 * (backup/archive/goals.ts).
 */
async function checkArchiveOfNewData(inspector: Inspector): Promise<Message[]> {
  const { spec, adoption } = inspector.context;
  const place = findOwnArchive(spec);
  if (place === undefined || adoption !== undefined || keepsSystemId(spec)) return [];
  return listForeignArchiveFindings(place, await inspectPlace(inspector, place));
}

async function checkBackupSource(inspector: Inspector, source: BackupSource, facts: Facts): Promise<Message[]> {
  const { context } = inspector;
  const { spec, layout } = context;
  const found = await inspectPlace(inspector, source.place, source);
  if (found.problem !== undefined && lacksRoutes(spec, facts, layout.first.name))
    return [{ code: 'BACKUP_UNREAD', host: layout.first.name, because: found.problem }];
  const place = isWrittenByRegion(spec, source.place) ? undefined : findOwnArchive(spec);
  const own = place && { place, found: await inspectPlace(inspector, place) };
  const findings = listRestoreFindings(context, { source, found, own });
  if (found.plan === undefined) return findings;
  const stateFiles = new Map(found.stateFiles.map(([path, content]) => [path, Buffer.from(content, 'base64')]));
  return [
    ...findings,
    ...(await checkPlaces(inspector, found.plan, facts)),
    ...(await compareSourceSettings(inspector, stateFiles)),
  ];
}

/**
 * Returns the findings about the directories and the room that a restore needs on each node. A tablespace keeps its
 * location if that is free (lib/node/data/free-location.ts). Any other goes beside the data directory. Root creates no
 * directory, because the locations come from the archive.
 */
async function checkPlaces({ context, hosts }: Inspector, plan: PlannedRestore, facts: Facts): Promise<Message[]> {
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
