// Opens the repositories of the region file from the nodes, before the nodes have any of their settings. Nothing is
// written.
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import { maskSecrets } from '../../../lib/host/log.ts';
import type { RegionContext } from '../../context.ts';
import { parseCallAnswer } from '../../../lib/host/node-calls/call.ts';
import type { Facts } from '../../look/facts.ts';
import type { Message } from '../../../region/messages.ts';
import { listPasswords } from '../../../region/file/passwords.ts';
import { findBackupSource, isWrittenByRegion, keepsSystemId, toPlace } from '../../source/restore/backup-source.ts';
import type { Inspector } from '../../source/restore/inspection.ts';
import { buildViewCommand, describeView, lacksRoutes } from '../../source/restore/read-only-view.ts';
import { inspectRepositoryCall } from './calls.ts';
import { getCredentials } from './files.ts';
import { findInstance, wasProved } from './goals.ts';
import { describeRepository, findRepository, type Repository } from '../../../region/repository/repository.ts';
import { parseRepositoryState, type RepositoryState } from './state.ts';
import { findMissingFeature, findNeededRelease } from '../../../region/repository/versions.ts';

/** pgBackRest derives its key by a single hash, so a short one can be guessed. */
const minKeyLength = 16;

type Inspection = { readonly host: string; readonly release: string; readonly seen: RepositoryState };
type Subject = { readonly context: RegionContext; readonly facts: Facts; readonly repository: Repository };

async function inspect({ context, hosts }: Inspector, repository: Repository, host: string): Promise<Inspection[]> {
  const request = { view: describeView(context, toPlace(repository)), isWritten: repository.use === 'own' };
  const result = await hosts.run(host, { ...buildViewCommand(inspectRepositoryCall, request), timeoutMs: 300_000 });
  const found = parseCallAnswer(inspectRepositoryCall, result);
  return found === undefined ? [] : [{ host, release: found.release, seen: parseRepositoryState(found.output) }];
}

/**
 * Returns the findings about `backup.repository`. Until a node has the data, also those about the repository of the
 * source.
 */
export async function collectRepositoryFindings(inspector: Inspector, facts: Facts): Promise<Message[]> {
  const { context } = inspector;
  const check = async (repository: Repository | undefined, names: readonly string[]): Promise<Message[]> => {
    if (repository === undefined) return [];
    const subject = { context, facts, repository };
    const all = (await Promise.all(names.map((host) => inspect(inspector, repository, host)))).flat();
    const obstacles = all.flatMap((one) => listAccessFindings(subject, one));
    return obstacles.length > 0
      ? obstacles
      : listContentFindings(
          subject,
          all.map(({ seen }) => seen),
        );
  };
  const restoring = findInstance(facts) === undefined ? [context.layout.first.name] : [];
  return [
    ...(await check(findRepository(context.spec), Object.keys(facts.hosts))),
    ...(await check(findRepository(context.spec, 'source'), restoring)),
  ];
}

function listAccessFindings({ context, facts, repository }: Subject, { host, release, seen }: Inspection): Message[] {
  const { version } = context.layout;
  const needed = findNeededRelease(release, version);
  if (needed !== undefined) {
    const evidence = `the node has ${cleanLine(release)}`;
    return [{ code: 'PGBACKREST_TOO_OLD', host, what: `PostgreSQL ${version}`, needed, evidence, or: '' }];
  }
  if (seen.state !== 'unreadable') return [];
  const because = maskSecrets(seen.because, listPasswords(context.passwords));
  if (lacksRoutes(context.spec, facts, host)) return [{ code: 'BACKUP_UNREAD', host, because }];
  const failure = { host, place: describeRepository(repository), because };
  if (wasProved(context, repository, facts)) return [{ code: 'REPOSITORY_DOWN', ...failure }];
  const missing = findMissingFeature(release, repository);
  if (missing === undefined) return [{ code: 'REPOSITORY_UNUSABLE', ...failure }];
  const what = `the repository ${failure.place}, with ${missing.feature},`;
  const or = ', or use a bucket without a dot and an endpoint with a host name';
  return [{ code: 'PGBACKREST_TOO_OLD', host, what, needed: missing.needed, evidence: because, or }];
}

function listContentFindings(subject: Subject, states: readonly RepositoryState[]): Message[] {
  const { repository } = subject;
  const place = describeRepository(repository);
  if (states.some(({ state }) => state === 'locked')) return [{ code: 'REPOSITORY_KEY_WRONG', place }];
  const used = states.find((one) => one.state === 'used');
  if (used === undefined) return states.length === 0 ? [] : listEmptyFindings(subject, place);
  return repository.use === 'own' && isOfOther(subject, used.systemId) ? [{ code: 'ARCHIVE_OF_OTHER', place }] : [];
}

function listEmptyFindings({ context, facts, repository }: Subject, place: string): Message[] {
  const isSource = findBackupSource(context.spec)?.place.repository?.use === repository.use;
  if (isSource && findInstance(facts) === undefined) {
    const because = 'it lacks that stanza; the key stanza must name the region that has taken the backups';
    return [{ code: 'BACKUP_MISSING', host: context.layout.first.name, place, because }];
  }
  const isShort = getCredentials(context.passwords, repository).key.length < minKeyLength;
  return [isShort ? { code: 'REPOSITORY_KEY_SHORT', least: minKeyLength } : { code: 'REPOSITORY_KEY_NEW', place }];
}

/**
 * The system identifier of data that are yet to be copied or adopted is compared later, by the goal
 * `repository/stanza`.
 */
function isOfOther({ context: { spec, adoption }, facts }: Subject, systemId: string): boolean {
  const instance = findInstance(facts);
  if (instance !== undefined) return instance.systemId !== systemId;
  const source = findBackupSource(spec);
  if (source !== undefined) return !isWrittenByRegion(spec, source.place);
  return adoption === undefined && !keepsSystemId(spec);
}
