// Reads, for the preflight, whose archive a place is and which backups it has. The inspection changes nothing.
import { accessSync, constants, lstatSync } from 'node:fs';
import * as z from 'zod';
import { timeOfDayMs } from '../../../lib/host/clock.ts';
import { asServiceUser } from '../../../lib/host/files/as-owner.ts';
import { readOrUndefined } from '../../../lib/host/files/bounded-read.ts';
import { listDirectory, readFileOwner } from '../../../lib/host/files/disk.ts';
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import type { Hosts } from '../../../lib/host/hosts.ts';
import { execAs } from '../../../lib/host/identity.ts';
import { canConnect } from '../../../lib/host/network/port-probe.ts';
import { callWith, defineNodeCall, parseCallAnswer } from '../../../lib/host/node-calls/call.ts';
import { timeoutExitCode, type Exec } from '../../../lib/host/processes/exec.ts';
import { findRunningExecutable } from '../../../lib/host/processes/own-executable.ts';
import { parseJson } from '../../../lib/json.ts';
import { parseTime } from '../../../lib/units/time.ts';
import { parseArchiveIdentity } from '../../backup/archive/facts.ts';
import type { RegionContext } from '../../context.ts';
import { parseRegionName } from '../../server/server-settings.ts';
import { backupFilesCall } from './backup-files.ts';
import type { BackupPlace, BackupSource } from './backup-source.ts';
import { buildViewCommand, describeView, viewSchema, withPlace, type OpenPlace } from './read-only-view.ts';

export type Inspector = { readonly context: RegionContext; readonly hosts: Pick<Hosts, 'run'> };

const listedBackupsSchema = z.array(z.object({ id: z.string(), ended: z.iso.datetime() }));

const plannedRestoreSchema = z.object({
  backup: z.string(),
  timeline: z.number(),
  bytes: z.number(),
  tablespaces: z.array(
    z.object({ oid: z.string().regex(/^\d+$/), location: z.string(), bytes: z.number().default(0) }),
  ),
});
export type PlannedRestore = z.infer<typeof plannedRestoreSchema>;

const placeFactsSchema = z.object({
  /** Why the place, or its list of backups, cannot be read. */
  problem: z.string().optional(),
  /** Set if the archive belongs to another user than postgres, who cannot read it. */
  foreignUid: z.object({ found: z.string(), wanted: z.string() }).optional(),
  /** The content of cfha-archive.json. */
  mark: z.object({ systemId: z.string(), id: z.string() }).optional(),
  /** The oldest first. */
  backups: listedBackupsSchema,
  /** What `cfha backup restore --plan` has printed, or else why that command has failed. */
  plan: plannedRestoreSchema.optional(),
  refusal: z.string().optional(),
  /**
   * The major version and the region of the planned or else the newest backup; undefined if the tool hides that file.
   */
  version: z.string().optional(),
  region: z.string().optional(),
  /**
   * The addresses of that region's nodes at which PostgreSQL's port is open. Asked only for a region of the same name.
   */
  answering: z.array(z.string()),
  /** The time of `to`, and a time after which the archive has no commit. */
  targetMs: z.number().optional(),
  archivedMs: z.number().optional(),
  /** Those of the planned backup: each path with its content in base64. */
  stateFiles: z.array(z.tuple([z.string(), z.string()])),
});
export type PlaceFacts = z.infer<typeof placeFactsSchema>;

const noFacts: PlaceFacts = { backups: [], answering: [], stateFiles: [] };

const requestSchema = z.object({
  view: viewSchema,
  region: z.string(),
  restore: z.object({ to: z.string(), options: z.array(z.string()).readonly() }).optional(),
});

type Inspection = z.infer<typeof requestSchema> & Readonly<{ place: OpenPlace; exec: Exec }>;

export const inspectPlaceCall = defineNodeCall({
  name: 'inspect-place',
  request: requestSchema,
  answer: placeFactsSchema,
  run: (request, { exec }) => withPlace(request.view, exec, (place) => inspect({ ...request, place, exec })),
});

/**
 * Returns whose archive a place is. With `restore`, also its backups, and the plan of that restore. A failure yields a
 * `problem`.
 */
export async function inspectPlace(
  { context, hosts }: Inspector,
  place: BackupPlace,
  restore?: Omit<BackupSource, 'place'>,
): Promise<PlaceFacts> {
  const request = {
    view: describeView(context, place),
    region: context.spec.region,
    restore: restore && { to: restore.to, options: restore.options },
  };
  const result = await hosts.run(context.layout.first.name, buildViewCommand(inspectPlaceCall, request));
  if (result.code === 0) return parseCallAnswer(inspectPlaceCall, result);
  return { ...noFacts, problem: toLine(result.stderr) ?? result.failure ?? 'the inspection has failed' };
}

const toLine = (text = ''): string | undefined => cleanLine(text.trim().slice(-500)) || undefined;

async function inspect(inspection: Inspection): Promise<PlaceFacts> {
  const { view, restore } = inspection;
  const owner = view.tool === 'cfha' ? await readOwner(inspection) : undefined;
  // For pgBackRest and Barman, only the backups show that a database has used the place.
  if (owner !== undefined && restore === undefined) return { ...noFacts, ...owner };
  const list = await askCfha(inspection, ['list'], z.object({ backups: listedBackupsSchema }));
  const found = {
    ...noFacts,
    ...owner,
    backups: list.answer?.backups ?? [],
    problem: list.error?.replace(/^cfha backup list: /, ''),
  };
  return restore === undefined ? found : { ...found, ...(await planRestore(inspection, restore, found)) };
}

async function readOwner({ place, exec }: Inspection): Promise<Pick<PlaceFacts, 'mark' | 'foreignUid'>> {
  const { archive, user } = place;
  const file = `${archive}/cfha-archive.json`;
  const { code, stdout } = await execAs(user, exec)({ argv: ['timeout', '20', 'head', '-c', '4096', '--', file] });
  if (code === 0 || code === timeoutExitCode) return { mark: parseArchiveIdentity(stdout) };
  const uid = readFileOwner(file)?.uid ?? findHidingOwner(place);
  return uid === undefined ? {} : { foreignUid: { found: String(uid), wanted: String(user.uid) } };
}

/** NFS may keep root out of the archive of another user. */
function findHidingOwner({ archive, user }: OpenPlace): number | undefined {
  const uid = readFileOwner(archive)?.uid;
  const isReadable = readOrUndefined(() => (accessSync(archive, constants.R_OK), true)) === true;
  return isReadable || uid === 0 || uid === user.uid ? undefined : uid;
}

/** The node may not have cfha yet, so this very executable answers. */
async function askCfha<Answer>(
  { place, exec }: Inspection,
  words: readonly string[],
  schema: z.ZodType<Answer>,
): Promise<Readonly<{ answer?: Answer; error?: string | undefined }>> {
  const argv = [findRunningExecutable() ?? 'cfha', 'backup', ...words, '--json', '--settings', place.settings] as const;
  const { code, stdout, stderr, failure } = await exec({ argv });
  if (code === 0) return { answer: schema.parse(parseJson(stdout)) };
  return { error: toLine(stderr.match(/^cfha.*/gm)?.join('\n') ?? stderr) ?? failure };
}

async function planRestore(
  inspection: Inspection,
  { to, options }: NonNullable<Inspection['restore']>,
  { backups }: PlaceFacts,
): Promise<Partial<PlaceFacts>> {
  const { answer: plan, error } = await askCfha(inspection, ['restore', '--plan', ...options], plannedRestoreSchema);
  const found = { plan, refusal: error?.replace(/^cfha( backup restore)?: /, '') };
  const id = [...backups.map((one) => one.id), plan?.backup].findLast((one = '') => /^\d[\w-]*$/.test(one));
  if (id === undefined && inspection.view.tool !== 'cfha') return found;
  return { ...found, ...(await readBackup(inspection, id ?? '')), ...readReach(inspection, to) };
}

async function readBackup({ view, region, place, exec }: Inspection, id: string): Promise<Partial<PlaceFacts>> {
  const { tool } = view;
  const { archive, config, user } = place;
  // Each call of pgBackRest has a limit of its own.
  const options = { user: user.name, seconds: tool === 'pgbackrest' ? Infinity : 600 };
  const files = await callWith(exec, backupFilesCall, { tool, archive, config, id }, options);
  const original = parseRegionName(files.settings);
  return {
    version: toLine(files.version),
    region: toLine(original),
    stateFiles: files.stateFiles,
    answering: original === region ? await listAnsweringNodes(files) : [],
  };
}

const nodeRulePattern = /(?<=^host[sl]* replication,postgres \S* )[\da-f.:]+(?=\/.* # cfha\s*$)/gm;

/** The test sends no byte, because PostgreSQL would log a refused login. */
async function listAnsweringNodes({ settings, access }: Record<'settings' | 'access', string>): Promise<string[]> {
  const port = Number(/^port = (\d+)\s*$/m.exec(settings)?.[1]);
  const addresses = port < 65_536 ? (access.match(nodeRulePattern) ?? []).slice(0, 16) : [];
  const answers = await Promise.all(addresses.map((host) => canConnect({ host, port }, 2000)));
  return addresses.filter((_, n) => answers[n]);
}

function readReach({ view, place }: Inspection, to: string): Pick<PlaceFacts, 'targetMs' | 'archivedMs'> {
  const nowMs = timeOfDayMs();
  const time = /^\d{4}-/.test(to) ? parseTime(to, { nowMs, toward: 'past' }) : undefined;
  if (time === undefined || 'problem' in time) return {};
  const archivedMs = view.tool === 'cfha' ? asServiceUser(place.user, () => findLastArchivalMs(place)) : nowMs;
  return { targetMs: time.atMs, archivedMs };
}

/** Returns the end of the second, because a file system may store no fractions. */
function findLastArchivalMs({ archive }: OpenPlace): number | undefined {
  const newestMs = listDirectory(archive)
    .filter((name) => name.length === 24)
    .reduce((most, name) => Math.max(most, readOrUndefined(() => lstatSync(`${archive}/${name}`))?.mtimeMs ?? 0), 0);
  return newestMs === 0 ? undefined : Math.floor(newestMs / 1000) * 1000 + 999;
}
