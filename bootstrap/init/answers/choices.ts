// The choices of `cfha init`, and the keys that follow from their answers. A choice that is not asked has the answer
// that the question proposes, so flags and questions give the same file.
import { parsePairs, splitWords, type buildRegionFile, type Question } from './questions.ts';

export type Choice = Question & {
  /** What the answer decides, printed above the question. */
  readonly explains: string;
};

export const choices = {
  quorum: {
    flag: 'quorum',
    explains: 'Two nodes that fence by their watchdogs need a third vote, from a host that runs corosync-qnetd.',
    asks: 'Quorum device, as host name=address',
    example: 'arbiter=10.77.0.3',
  },
  mode: {
    flag: 'mode',
    explains: 'With sync, commits wait for a standby. With async, a failover may lose the last commits.',
    asks: 'Replication: sync or async',
    example: 'sync',
    usual: 'sync',
  },
  tls: {
    flag: 'tls',
    explains: 'With internal, cfha issues certificates, and PostgreSQL accepts only encrypted connections.',
    asks: 'TLS: internal or none',
    example: 'internal',
    usual: 'internal',
  },
  backups: {
    flag: 'backups',
    explains: 'pgBackRest keeps encrypted backups and WAL in a place that outlives the nodes.',
    asks: 'Backups: s3://BUCKET, an NFS export, a directory that all nodes share, or none',
    example: 'filer:/backups',
  },
  s3: {
    flag: 's3-options',
    isList: true,
    explains: 'The bucket must exist.',
    asks: 'Options of S3, without the secret (ca=FILE for a private CA)',
    example: 'endpoint=s3.example.com region=us-east-1 access_key=ID',
  },
  monitoring: {
    flag: 'monitoring',
    isList: true,
    explains: 'Each node can serve its status and metrics over HTTP, at port 8008, without a login.',
    asks: 'Monitoring: the networks that may read it, clients, or none',
    example: '10.77.0.0/24',
    usual: 'none',
  },
  memory: {
    flag: 'memory',
    explains: 'With auto, the memory settings follow the smallest node. With none, PostgreSQL has 128 MB of buffers.',
    asks: 'Memory for PostgreSQL: auto, a size, or none',
    example: '16GB',
    usual: 'auto',
  },
  wal: {
    flag: 'wal',
    explains: 'The WAL can have its own disk. Bootstrap formats a device only if it is blank.',
    asks: 'Place of the WAL: a device, a directory, or none',
    example: '/dev/sdc',
    usual: 'none',
  },
} as const satisfies Record<string, Choice>;

export type Choices = Readonly<Record<keyof typeof choices, string>>;

/** A choice without a proposal is empty. */
export const usualChoices = Object.fromEntries(
  Object.entries<Choice>(choices).map(([name, { usual = '' }]) => [name, usual]),
) as Choices;

export const usesS3 = ({ backups }: Choices): boolean => backups.startsWith('s3://');

export const isNone = (answer: string): boolean => /^no(ne)?$/i.test(answer);
const unlessNone = (answer: string, keys: object): object => (isNone(answer) ? {} : keys);

export function addChoices(file: ReturnType<typeof buildRegionFile>, chosen: Choices) {
  const { quorum, mode, tls, backups, monitoring, memory, wal } = chosen;
  const allow = splitWords(monitoring).flatMap((word) => (word === 'clients' ? file.postgres.clients : word));
  const walKeys = wal.startsWith('/dev/')
    ? { directory: '/var/lib/pgwal', storage: { device: wal } }
    : { directory: wal };
  const [host, address] = quorum.split(/=(.*)/);
  return {
    ...file,
    ...unlessNone(quorum || 'none', { quorum: { host, address, password: { file: 'quorum.password' } } }),
    tls: isNone(tls) ? 'none' : { issue: tls.replace(/^yes$/i, 'internal') },
    ...unlessNone(monitoring, { monitoring: { allow } }),
    backup: isNone(backups) ? 'none' : { repository: { ...locateRepository(chosen), key: { file: 'backup.key' } } },
    scan: {},
    postgres: {
      ...file.postgres,
      replication: { mode, ...file.postgres.replication },
      ...unlessNone(memory, { memory }),
      ...unlessNone(wal, { wal: walKeys }),
    },
  };
}

function locateRepository({ backups, s3 }: Choices): object {
  const [, bucket, path] = /^s3:\/\/([^/]*)(\/.+?)?\/?$/.exec(backups) ?? [];
  if (bucket !== undefined) {
    const place = path === undefined ? { bucket } : { bucket, path };
    return { s3: { ...Object.fromEntries(parsePairs(s3)), ...place, secret_key: { file: 's3.secret' } } };
  }
  const isExport = /^[^/]+:\/(?!\/)/.test(backups);
  return isExport ? { directory: '/var/lib/pgbackups', mount: { from: backups } } : { directory: backups };
}
