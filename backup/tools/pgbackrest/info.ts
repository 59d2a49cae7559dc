// Parses the output of `pgbackrest info`, which describes every repository. Source: pgBackRest src/command/info/info.c.
import * as z from 'zod';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { parseJson, type Reviver } from '../../../lib/json.ts';
import { lsnSchema } from '../../wal/archive-contents/backups.ts';

/** Each repository numbers its database clusters by itself, so `id` needs `repo-key`. */
const clusterKeySchema = z.object({ id: z.number(), 'repo-key': z.number() });
const clusterSchema = clusterKeySchema.extend({
  'system-id': z.string().regex(/^\d+$/).transform(BigInt),
  version: z.string(),
});

const backupSchema = z.object({
  label: z.string().regex(/^\d[\w-]+$/),
  prior: z.string().nullable(),
  database: clusterKeySchema,
  /** `stop` is null for a backup of a stopped server. */
  archive: z.object({ start: z.string().nullable(), stop: z.string().nullable() }),
  /** Missing if the backup is from an early version, such as 2.33. */
  lsn: z.object({ start: lsnSchema, stop: lsnSchema }).optional(),
  timestamp: z.object({ stop: z.number() }),
  info: z.object({ size: z.number() }),
});

const infoSchema = z.tuple([
  z.object({
    repo: z.array(z.object({ key: z.number(), status: z.object({ code: z.number(), message: z.string() }) })),
    db: z.array(clusterSchema),
    archive: z.array(z.object({ id: z.string().regex(/^[\d.]+-\d+$/), database: clusterKeySchema })),
    backup: z.array(backupSchema),
  }),
]);

type Info = z.infer<typeof infoSchema>[0];
type Cluster = z.infer<typeof clusterSchema>;
export type ListedBackup = z.infer<typeof backupSchema>;

/**
 * What one repository has of the current database cluster. `archiveIds`: its directories of WAL. `backups`: the oldest
 * first.
 */
export type Repository = {
  readonly key: number;
  readonly archiveIds: readonly string[];
  readonly backups: readonly ListedBackup[];
};

/** `problems`: a sentence for each repository that cannot be used. */
export type Stanza = {
  readonly systemId: string;
  readonly repositories: readonly Repository[];
  readonly problems: readonly string[];
};

const statusCodes = { ok: 0, noStanza: 1, noBackup: 2, noStanzaData: 3 };

/** A system identifier has 64 bits, more than a number of JavaScript. */
const keepSystemId: Reviver = (key, value, { source }) => (key === 'system-id' ? source : value);

/** Throws if no repository can be used. `pgbackrest info` itself exits with 0 even then. */
export function parseStanza(json: string, name: string, call = `pgbackrest --stanza=${name}`): Stanza {
  const [info] = infoSchema.safeParse(parseJson(json, keepSystemId)).data ?? [];
  if (info === undefined)
    throw new OperationalError('pgbackrest info printed an unknown format. cfha needs pgBackRest 2.33 or later');
  // The identifier begins with the time of initdb. So after a major upgrade, the repository that knows the new cluster
  // decides.
  const current = info.repo
    .flatMap(({ key }) => findLastCluster(info, key) ?? [])
    .sort((a, b) => Number(a['system-id'] - b['system-id']))
    .at(-1);
  const states = info.repo.map((repo) => ({
    key: repo.key,
    problem: describeStatus(repo, name, call) ?? describeOtherCluster(findLastCluster(info, repo.key), current, call),
  }));
  const problems = states.flatMap(({ problem }) => problem ?? []);
  if (current === undefined) throw new OperationalError(problems.join('; '));
  const usable = states.filter(({ problem }) => problem === undefined);
  return {
    systemId: String(current['system-id']),
    repositories: usable.map(({ key }) => selectRepository(info, key, current)),
    problems,
  };
}

const findLastCluster = ({ db }: Info, key: number): Cluster | undefined =>
  db.findLast((one) => one['repo-key'] === key);

const isSameCluster = (a: Cluster | undefined, b: Cluster | undefined): boolean =>
  a?.['system-id'] === b?.['system-id'] && a?.version === b?.version;

function describeStatus({ key, status }: Info['repo'][number], name: string, call: string): string | undefined {
  if (status.code === statusCodes.ok || status.code === statusCodes.noBackup) return undefined;
  return status.code === statusCodes.noStanza || status.code === statusCodes.noStanzaData
    ? `pgBackRest reports no stanza ${name} in repo${key}. If the repository is mounted, run on the primary, as postgres: ${call} stanza-create`
    : `pgBackRest cannot read repo${key}: ${status.message.split('\n')[0] ?? ''}`;
}

function describeOtherCluster(last: Cluster | undefined, current: Cluster | undefined, call: string) {
  if (last === undefined || isSameCluster(last, current)) return undefined;
  return `pgBackRest’s repo${last['repo-key']} is for an earlier database cluster. ${formatUpgradeRemedy(call)}`;
}

export const formatUpgradeRemedy = (call: string): string => `On the primary, as postgres: ${call} stanza-upgrade`;

/** A cluster has several IDs in one repository if an upgrade was undone. */
function selectRepository({ db, archive, backup }: Info, key: number, current: Cluster): Repository {
  const ids = db.filter((one) => one['repo-key'] === key && isSameCluster(one, current)).map(({ id }) => id);
  const isCurrent = ({ database }: Pick<ListedBackup, 'database'>): boolean =>
    database['repo-key'] === key && ids.includes(database.id);
  return { key, archiveIds: archive.filter(isCurrent).map(({ id }) => id), backups: backup.filter(isCurrent) };
}
