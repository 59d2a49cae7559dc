// The look: one node call that reads a host's files, units, data directory and cluster state. Bootstrap compares the
// answer with each desired state (goal). The call changes nothing. It runs after each goal and during each wait, so its
// readings run at the same time.
import * as z from 'zod';
import { asServiceUser, isRootControlledPath } from '../../lib/host/files/as-owner.ts';
import { readOrUndefined } from '../../lib/host/files/bounded-read.ts';
import { exists } from '../../lib/host/files/disk.ts';
import { findUser } from '../../lib/host/identity.ts';
import { findEnclosingNetwork } from '../../lib/host/network/address.ts';
import { defineNodeCall } from '../../lib/host/node-calls/call.ts';
import type { Exec } from '../../lib/host/processes/exec.ts';
import { hiddenOptionsFolder } from '../../lib/pacemaker/fencing/agent-call.ts';
import { recordOf } from '../../lib/record-schema.ts';
import { executablePath } from '../../meta/executable-path.ts';
import { readInterfaces, resolveNames } from '../../lib/node/facts/network.ts';
import { findNameOfId, readRights } from '../../lib/node/facts/owners.ts';
import { groupLogDirectory } from '../../region/inventory/paths.ts';
import { labelFactsSchema, labelQuestionSchema, readLabels } from '../storage/labels.ts';
import { readWalPlaceFacts, walVolumeFactSchema } from '../storage/wal-volume/volume-facts.ts';
import {
  clusterAnswerSchema,
  readClusterFiles,
  readUnitsAndCib,
  unitAnswerSchema,
  unitQuestionSchema,
} from '../cluster/facts.ts';
import { deviceFactsSchema, deviceQuestionSchema, readDevices } from '../storage/facts.ts';
import { hashExecutable, hashFiles, knownHashSchema, type HashedFile, type KnownHash } from './files.ts';
import { actAs } from './owner.ts';
import { postgresAnswerSchema, postgresQuestionSchema, readPostgres } from './service-user.ts';

const texts = z.array(z.string()).readonly();

const nodeQuestionSchema = z.object({
  names: texts,
  hasQuorumDevice: z.boolean(),
  hasRoutes: z.boolean(),
  version: z.number(),
  extensions: texts,
  postgres: postgresQuestionSchema,
  devices: deviceQuestionSchema,
  labels: labelQuestionSchema,
});
export type NodeQuestion = z.infer<typeof nodeQuestionSchema>;

export const lookRequestSchema = unitQuestionSchema.extend({
  /** The service user. */
  user: z.string(),
  files: texts,
  /** From the previous answer of this host. */
  known: knownHashSchema.optional(),
  /** Undefined for a witness, which has no database. */
  node: nodeQuestionSchema.optional(),
});
export type LookRequest = z.infer<typeof lookRequestSchema>;

const fileFactsSchema = z.object({ sha256: z.string(), mode: z.string(), owner: z.string() }).readonly();
export type FileFacts = z.infer<typeof fileFactsSchema>;

const nodeAnswerSchema = z.object({
  ...clusterAnswerSchema.shape,
  ...deviceFactsSchema.shape,
  ...labelFactsSchema.shape,
  /** The addresses to which each node's name resolves on this host, by name. */
  names: recordOf(texts),
  /** The IP addresses of this host's interfaces. */
  addresses: texts,
  /** Undefined if no node has `routes` in the region file. */
  routes: z.array(z.object({ to: z.string(), via: z.string() })).exactOptional(),
  /** Extensions in the region file whose packages are missing on this host. */
  missingExtensions: texts.optional(),
  /** The owner, group and mode of the directory for `postgres.log.group`, such as `postgres:adm 2750`. */
  logDirectory: z.string().optional(),
  walVolume: z.array(walVolumeFactSchema).readonly().optional(),
});
export type NodeAnswer = z.infer<typeof nodeAnswerSchema>;

export const lookAnswerSchema = unitAnswerSchema.extend({
  files: recordOf(fileFactsSchema),
  known: knownHashSchema.optional(),
  postgres: postgresAnswerSchema,
  node: nodeAnswerSchema.optional(),
});
export type LookAnswer = z.infer<typeof lookAnswerSchema>;

async function readRoutes(exec: Exec): Promise<Pick<NodeAnswer, 'routes'>> {
  const tables = await Promise.all(['-4', '-6'].map((family) => exec({ argv: ['ip', family, '-o', 'route', 'show'] })));
  const routes = tables
    .flatMap(({ stdout }) => [...stdout.matchAll(/^([\da-f.:/]+) via ([\da-f.:]+) dev /gm)])
    // ip prints a route to a single address without its prefix.
    .map(([, to = '', via = '']) => ({ to: findEnclosingNetwork(to), via }));
  return routes.length === 0 ? {} : { routes };
}

async function describeRights(exec: Exec, path: string): Promise<string | undefined> {
  const rights = readRights(path);
  if (rights === undefined) return undefined;
  const names = [await findNameOfId(exec, 'passwd', rights.uid), await findNameOfId(exec, 'group', rights.gid)];
  return `${names.join(':')} ${rights.mode.replace(/^0/, '')}`;
}

/** Debian, PGDG and EL have the extensions in different directories. */
export function listMissingExtensions(names: readonly string[], version: number, bindir: string): string[] {
  const shares = [`/usr/share/postgresql/${version}`, `${bindir}/../share`, '/usr/share/pgsql'];
  return names.filter((name) => !shares.some((share) => exists(`${share}/extension/${name}.control`)));
}

async function readNode(exec: Exec, question: NodeQuestion, user: string): Promise<NodeAnswer> {
  const { wal, bindir } = question.postgres;
  const [cluster, devices, labels, names, interfaces, routes, logDirectory] = await Promise.all([
    readClusterFiles(exec, question.hasQuorumDevice),
    readDevices(exec, question.devices, user),
    readLabels(exec, question.labels),
    resolveNames(exec, question.names),
    readInterfaces(exec),
    question.hasRoutes ? readRoutes(exec) : {},
    describeRights(exec, groupLogDirectory),
  ]);
  return {
    ...cluster,
    ...devices,
    ...labels,
    ...routes,
    names,
    addresses: interfaces.flatMap(({ addresses }) => addresses.map(({ address }) => address)),
    missingExtensions: listMissingExtensions(question.extensions, question.version, bindir),
    logDirectory,
    walVolume: wal && readWalPlaceFacts(wal.volume),
  };
}

async function hashAs(exec: Exec, name: string, paths: readonly string[] = []): Promise<readonly HashedFile[]> {
  const user = paths.length === 0 ? undefined : await findUser(name, exec);
  return user === undefined ? [] : asServiceUser(user, () => hashFiles(paths));
}

/** Returns who may read a file for root: root itself if only root can change its path (docs/decisions/0019). */
function findReader(path: string): 'root' | 'hacluster' | 'service user' {
  if (path.startsWith(`${hiddenOptionsFolder}/`)) return 'hacluster';
  return readOrUndefined(() => isRootControlledPath(path)) === true ? 'root' : 'service user';
}

async function nameOwners(exec: Exec, files: readonly HashedFile[]): Promise<LookAnswer['files']> {
  const owners = new Map<number, string>();
  for (const uid of new Set(files.map((file) => file.uid))) owners.set(uid, await findNameOfId(exec, 'passwd', uid));
  return Object.fromEntries(
    files.map(({ path, sha256, mode, uid }) => [path, { sha256, mode, owner: owners.get(uid) ?? '' }]),
  );
}

function describeExecutable(known: KnownHash | undefined): readonly HashedFile[] {
  const rights = readRights(executablePath);
  return known && rights ? [{ path: executablePath, sha256: known.sha256, ...rights }] : [];
}

export async function lookAtHost(exec: Exec, request: LookRequest): Promise<LookAnswer> {
  const paths = Map.groupBy(request.files, findReader);
  const user = await findUser(request.user, exec);
  const cluster = readUnitsAndCib(exec, request);
  // Both agents write this value into the primary's status attribute.
  const hasPrimary = cluster.then(({ cib = '' }) => cib.includes('value="PRI"'));
  const [postgres, units, node, known, hidden, theirs] = await Promise.all([
    request.node
      ? readPostgres(user && actAs(user, exec), request.node.postgres, hasPrimary)
      : { data: { state: 'absent' } as const },
    cluster,
    request.node && readNode(exec, request.node, request.user),
    hashExecutable(executablePath, request.known),
    hashAs(exec, 'hacluster', paths.get('hacluster')),
    hashAs(exec, request.user, paths.get('service user')),
  ]);
  const files = [...hashFiles(paths.get('root') ?? []), ...hidden, ...theirs, ...describeExecutable(known)];
  return { ...units, files: await nameOwners(exec, files), known, postgres, node };
}

export const lookCall = defineNodeCall({
  name: 'look',
  request: lookRequestSchema,
  answer: lookAnswerSchema,
  run: (request, { exec }) => lookAtHost(exec, request),
});
