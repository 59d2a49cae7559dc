// Checks of what a PostgreSQL instance needs: its own directories, its environment, and a data directory that a base
// backup can replace.
import { readParameter } from '../../../status/facts/cib-queries.ts';
import { parseRejoinMethods } from '../../../meta/parameter-types.ts';
import { passCheck, createUnknownVerdict, failIfProblems } from '../../../status/judge/configuration/check.ts';
import { ownDirectoriesCheck } from '../../../status/judge/configuration/cluster.ts';
import type { RegionCheck } from '../facts.ts';
import { judgeEachNode } from './each-server.ts';

export const instanceChecks: readonly RegionCheck[] = [
  ownDirectoriesCheck,
  {
    code: 'COPY_POSSIBLE',
    severity: 'warning',
    asks: 'nodes',
    says: 'a base backup can replace the data directory, if the parameter rejoin allows clone',
    source: 'docs/messages.md, CLONE_IMPOSSIBLE',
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
