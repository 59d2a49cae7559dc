// Logins that fail: those of the agent, of replication and of the application.
import { appendLine, editFile, type Fault } from '../fault.ts';

const named = /pg_hba\.conf/;
const endStreams = `sql 'select pg_terminate_backend(pid) from pg_stat_replication'`;

function removeAccessOf(role: string): ReturnType<typeof editFile> {
  return editFile('pg_hba.conf', { cause: `/^host.* ${role} /s/^/#lost /`, repair: 's/^#lost //' });
}

const replicationLine = removeAccessOf('replicator');

export const logins: readonly Fault[] = [
  {
    name: 'local-password',
    places: ['primary', 'standby', 'all'],
    ...editFile('pg_hba.conf', { cause: '/^local/s/peer/scram-sha-256/', repair: '/^local/s/scram-sha-256/peer/' }),
    named,
  },
  { name: 'application-line-lost', places: ['standby'], ...removeAccessOf('cloudforms'), named, inPairs: 'first' },
  {
    name: 'replication-line-lost',
    places: ['primary', 'standby'],
    cause: `${replicationLine.cause}; ${endStreams}`,
    repair: replicationLine.repair,
    named,
    inPairs: 'first',
  },
  {
    name: 'access-file-invalid',
    places: ['standby'],
    ...appendLine('pg_hba.conf', 'host all'),
    named,
    inPairs: 'first',
  },
  {
    name: 'replication-password-expired',
    places: ['region'],
    cause: `sql "alter role replicator valid until '2001-01-01'"; ${endStreams}`,
    repair: `sql "alter role replicator valid until 'infinity'"`,
    named: /password.*replica|replica.*password/i,
    inPairs: 'first',
  },
  {
    name: 'socket-deleted',
    places: ['primary'],
    cause: 'rm /run/postgresql/.s.PGSQL.5432',
    lasts: 'test ! -e /run/postgresql/.s.PGSQL.5432',
  },
];
