// The service user's calls that compare an old server with the region. They change nothing.
import * as z from 'zod';
import { isAbsolute, basename } from 'node:path';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { formatMessage } from '../../../region/messages.ts';
import { classifyFindings } from '../../preflight/classified-findings.ts';
import { isCopyOfRegion, readSavedLines } from '../access/carry.ts';
import { locateOnServer, parseRules, readOldAccess, type AccessOrigin } from '../access/old-access.ts';
import { isSuperuser, runSql, type Client } from '../copy/clients.ts';
import { listLostSlots, readSlots, describeLostSlot } from '../slots/slots.ts';
import { listUnloggedRows, tryNamedFiles } from './contents.ts';
import { differencesSchema, listDifferenceFindings, type Difference } from './difference.ts';
import { listLocalClients, listRuleTies, listRulesNotInForce, listTlsTies } from './host-ties.ts';
import { compareLogins } from './logins.ts';
import { drawPicture, readCatalog, type Picture } from './picture.ts';
import { compareRoles } from './roles.ts';
import { predictPicture, wishesSchema, type Wishes } from './wishes.ts';
import { listMatching } from '../../../lib/host/files/tree.ts';

export const comparisonSchema = z.object({
  bindir: z.string(),
  wishes: wishesSchema,
  /** The old server, if it runs. `address`: undefined if it runs on this node. */
  source: z.object({ connection: z.string(), password: z.string(), address: z.string().optional() }).optional(),
  /** The data directory of `postgres.source.upgrade`. */
  oldData: z.string().optional(),
  /** Whether the region gets the old server's files, and not only its rows. */
  isPhysical: z.boolean(),
  /** `kept`: the slots are among those files. `carried`: by a cutover, which needs `limitBytes` to hold their WAL. */
  slots: z.union([
    z.enum(['kept', 'lost']),
    z.object({ own: z.array(z.string()).readonly(), limitBytes: z.number().nullable() }),
  ]),
  /**
   * A server on this node with the old server's data. It is `finished` if the region's roles and rules are in force
   * there. Its `data` have the saved rules of an old server that does not run.
   */
  copy: z.object({ connection: z.string(), data: z.string(), isFinished: z.boolean() }).optional(),
});

export type Comparison = z.infer<typeof comparisonSchema>;

const unreadRules: Difference = {
  says: 'cfha cannot read the access rules of the old server, so the region admits only the logins of the region file',
  remedy:
    'Write the rules into postgres.access, and then accept. A superuser of PostgreSQL 11 or later can read them, and so can cfha if they are in the data directory',
};

const comparePictures = (old: Picture, next: Picture, wishes: Wishes): readonly Difference[] => [
  ...compareRoles(old, next, wishes),
  ...compareLogins(old, next, wishes),
];

/** Without its rules, a server's logins cannot be compared. */
async function compareWithoutRules(client: Client, wishes: Wishes): Promise<readonly Difference[]> {
  const old = { ...(await readCatalog(client)), rules: [], maps: [], hasTls: wishes.hasTls };
  return [unreadRules, ...compareRoles(old, predictPicture(old, wishes, wishes.hasTls), wishes)];
}

async function readFinishedPicture(client: Client): Promise<Picture> {
  const origin = await locateOnServer(client);
  const access = await readOldAccess(origin);
  if ('problem' in access) throw new OperationalError(`the access rules of the copy: ${access.problem}`);
  return drawPicture(client, origin, access);
}

/** A region without TLS of its own keeps a certificate that is among the copied files. */
function predictTls({ settings }: AccessOrigin, { wishes, isPhysical }: Comparison): boolean {
  return wishes.hasTls || (isPhysical && settings['ssl'] === 'on' && !isAbsolute(settings['ssl_cert_file'] ?? ''));
}

async function compareLoginsOfServer(source: Client, request: Comparison): Promise<readonly Difference[]> {
  const { bindir, wishes, copy } = request;
  const origin = await locateOnServer(source);
  const access = await readOldAccess(origin);
  if ('problem' in access) return compareWithoutRules(source, wishes);
  const old = await drawPicture(source, origin, access);
  const next = predictPicture(old, wishes, predictTls(origin, request));
  const address = request.source?.address;
  const found = copy?.isFinished === true ? [await readFinishedPicture({ bindir, connection: copy.connection })] : [];
  return [
    ...[next, ...found].flatMap((picture) => comparePictures(old, picture, wishes)),
    ...(await listRuleTies(old.rules, wishes)),
    ...(await listTlsTies(origin, wishes, next.hasTls)),
    ...(origin.version >= 11 ? await listRulesNotInForce(source) : []),
    ...(address === undefined ? [] : await listLocalClients(source, address, next)),
  ];
}

async function compareServer(source: Client, request: Comparison): Promise<readonly Difference[]> {
  const { bindir, copy } = request;
  const slots = await readSlots(source);
  const plugins = request.slots === 'lost' ? [] : slots.flatMap(({ plugin }) => plugin ?? []);
  return [
    ...(await compareLoginsOfServer(source, request)),
    ...(await listUnloggedRows(source)),
    ...listLostSlots(slots, request.slots),
    ...(copy === undefined ? [] : await tryNamedFiles({ bindir, connection: copy.connection }, plugins)),
  ];
}

/** The copy still has the roles of the old server. */
async function compareCopy(
  { bindir, wishes }: Comparison,
  { connection, data }: NonNullable<Comparison['copy']>,
): Promise<readonly Difference[]> {
  const copy = { bindir, connection };
  const contents = [...(await listUnloggedRows(copy)), ...(await tryNamedFiles(copy, []))];
  const lines = readSavedLines(data, 'pg_hba.conf');
  if (lines === undefined) return [...(await compareWithoutRules(copy, wishes)), ...contents];
  const hasTls = (await runSql(copy, 'postgres', 'SHOW ssl')) === 'on';
  const old = { ...(await readCatalog(copy)), rules: parseRules(lines), maps: [], hasTls };
  const next = predictPicture(old, wishes, hasTls);
  return [...comparePictures(old, next, wishes), ...(await listRuleTies(old.rules, wishes)), ...contents];
}

/** Only a superuser can read the old server. Without one, the comparison waits for the copy. */
async function compare(request: Comparison): Promise<readonly Difference[]> {
  const { bindir, source, copy } = request;
  if (copy !== undefined && isCopyOfRegion(copy.data)) return [];
  const client = source && { bindir, connection: source.connection, password: source.password, seconds: 600 };
  if (client !== undefined && (await isSuperuser(client))) return compareServer(client, request);
  const slots = request.oldData === undefined ? [] : listMatching(`${request.oldData}/pg_replslot`);
  return [
    ...slots.map((path) => describeLostSlot(basename(path))),
    ...(copy === undefined ? [] : await compareCopy(request, copy)),
  ];
}

export const compareSourceCall = defineNodeCall({
  name: 'compare-source',
  request: comparisonSchema,
  answer: differencesSchema,
  run: compare,
});

/** Fails for a difference that is not among `accepted`. */
export const requireSameCall = defineNodeCall({
  name: 'require-same',
  request: comparisonSchema.extend({ accepted: z.array(z.string()).readonly() }),
  answer: z.void(),
  run: async (request) => {
    const { blocking } = classifyFindings(listDifferenceFindings(await compare(request)), request.accepted);
    if (blocking.length === 0) return;
    // Bootstrap prints the last six lines of a failure.
    const shown = blocking
      .slice(0, 4)
      .map(formatMessage)
      .map(({ says, todo }) => `${says}. ${todo}`);
    const more = blocking.length > shown.length ? [`and ${blocking.length - shown.length} more`] : [];
    throw new OperationalError(
      ['SOURCE_DIFFERS: the region would differ from the old server', ...shown, ...more].join('\n'),
    );
  },
});
