// Checks of what a PostgreSQL instance needs: its own directories, its environment, and a data directory that a base backup can replace.
import { readParameter } from '../cib-queries.ts';
import type { ParameterName } from '../../../meta/parameters.ts';
import { parseRejoinMethods } from '../../../meta/parameter-types.ts';
import type { CibFacts, Primitive } from '../facts.ts';
import { passCheck, createUnknownVerdict, failIfProblems, type Check } from '../check.ts';
import { isPostgresAgent } from '../../../meta/agent-names.ts';
import { judgeEachNode } from './each-server.ts';

/** Returns a message for each pair of PostgreSQL resources that have the same value of the parameter `name`. */
function findSharedValues(
  cib: CibFacts,
  name: ParameterName,
  isUsedBy: (primitive: Primitive) => boolean,
): readonly string[] {
  const users = cib.primitives.filter((one) => isPostgresAgent(one.agent) && isUsedBy(one));
  return users.flatMap((one, at) =>
    users
      .slice(at + 1)
      .filter((other) => readParameter(one, name) === readParameter(other, name))
      .map((other) => `${one.id} and ${other.id}: ${name}=${readParameter(one, name)}`),
  );
}

export const instanceChecks: readonly Check[] = [
  {
    code: 'DIRECTORIES_OWN',
    severity: 'critical',
    asks: 'configuration',
    says: 'no two PostgreSQL resources have the same tmpdir or data directory',
    source:
      'ClusterLabs/resource-agents#591: one resource would use the other one’s PGSQL.lock, and continue its unfinished rewind',
    judge: ({ cib }) =>
      failIfProblems(
        [
          ...findSharedValues(cib, 'tmpdir', (one) => readParameter(one, 'rep_mode') !== 'none'),
          ...findSharedValues(cib, 'pgdata', () => true),
        ],
        'each resource has its own directories',
      ),
    remedy:
      'pcs resource update RESOURCE tmpdir=/var/lib/pgsql/RESOURCE; ignore this if the two never run on the same node',
  },
  {
    code: 'COPY_POSSIBLE',
    severity: 'warning',
    asks: 'nodes',
    says: 'a base backup can replace the data directory, if the parameter rejoin allows clone',
    source: 'docs/messages.md, CLONE_REFUSED',
    judge: ({ nodes, cib }) => {
      const ways = parseRejoinMethods(readParameter(cib.postgres, 'rejoin')) ?? [];
      if (!ways.includes('clone')) return passCheck('rejoin does not allow clone');
      return judgeEachNode(nodes, ({ copyObstacle }) => copyObstacle, 'nothing prevents a base backup');
    },
    remedy:
      'move the data directory below the mount point; mount a volume for the WAL elsewhere, and make pg_wal a link to it; keep tablespaces outside the data directory. Or set rejoin=rewind, and take base backups by hand',
  },
  {
    code: 'REMOVE_IPC',
    severity: 'critical',
    asks: 'nodes',
    says: 'systemd does not remove the server’s shared memory when the service user logs out',
    source: 'PostgreSQL manual, 19.4.2 systemd RemoveIPC',
    judge: ({ nodes }) => {
      const known = nodes.filter(({ ipc }) => ipc !== undefined);
      if (known.length === 0) return createUnknownVerdict('systemd-logind does not report RemoveIPC');
      return judgeEachNode(
        known,
        ({ ipc }) =>
          ipc !== undefined && ipc.removed && ipc.uid > ipc.systemUidMax
            ? `RemoveIPC is on, and pgdba (uid ${String(ipc.uid)}) is not a system user`
            : undefined,
        'the service user (pgdba) is a system user, or RemoveIPC is off',
      );
    },
    remedy:
      'set RemoveIPC=no in /etc/systemd/logind.conf, then systemctl restart systemd-logind; or create pgdba with useradd --system',
  },
  {
    code: 'SERVER_ENVIRONMENT',
    severity: 'advice',
    asks: 'nodes',
    says: 'PostgreSQL does not depend on Debian’s environment file, which Pacemaker does not read',
    source: 'docs/reference/node.md#the-environment-of-the-server',
    judge: ({ nodes }) => {
      const files = nodes.flatMap(({ node, environmentFiles }) =>
        environmentFiles.map((file) => `${node}: only pg_ctlcluster reads ${file}, and Pacemaker does not`),
      );
      return failIfProblems(files, 'no environment file sets a variable');
    },
    remedy:
      'write the same lines into /etc/default/pacemaker on every node; then cfha standby NODE, and restart Pacemaker there',
  },
];
