// Takes a removed node out of service. The data, the certificate and the firewall rules stay.
import { recordFolder } from '../../../lib/changes/marks.ts';
import type { RegionContext } from '../../context.ts';
import { jobFilePaths } from '../../files/jobs.ts';
import { firewallUnit, removalMarkerPath, routesUnit } from '../../../region/inventory/paths.ts';
import { getHostFacts } from '../../look/facts.ts';
import type { Goal } from '../../plan/goal.ts';
import { lackUnless, uninterruptedArgv } from './step.ts';
import { archiveFilePaths } from '../../files/wal-archive.ts';
import { repositoryFiles, withdrawAccessArgv } from '../../../region/repository/repository.ts';

export const stopClusterScript = `for unit in pacemaker corosync-qdevice corosync; do
  ! systemctl cat "$unit.service" >/dev/null 2>&1 || systemctl disable --now "$unit.service"
done`;

// Without the keys and passwords, the host can neither join, fence, stream nor change the archive, even if its services
// are started.
const retireScript = `for kind in timer service; do
  for unit in $(systemctl list-unit-files --no-legend "cfha-*.$kind" | cut -d ' ' -f 1); do
    case $unit in ${firewallUnit} | ${routesUnit} | *@.*) ;; *) systemctl disable --now "$unit" ;; esac
  done
done
${stopClusterScript}
rm -f -- "$@" /etc/cfha/fencing*password /etc/corosync/authkey /etc/pacemaker/authkey /var/lib/pcsd/known-hosts
rm -rf ${recordFolder} || rm -rf ${recordFolder} # the present step may be written meanwhile
systemctl daemon-reload
mkdir -p /etc/cfha
date -u '+cfha bootstrap removed this node from its region at %F %T UTC.' >${removalMarkerPath}
rm -f /etc/corosync/corosync.conf`;

export function buildRetiredGoal({ layout }: RegionContext, node: string): Goal {
  const files = [layout.passfile, ...jobFilePaths, ...archiveFilePaths, ...Object.values(repositoryFiles)];
  const run = uninterruptedArgv('sh', '-euc', retireScript, 'retire', ...files);
  return {
    id: 'retired',
    title: `${node} is out of service, and keeps its data in ${layout.data}`,
    lacks: (facts) => {
      const { files: found, server } = getHostFacts(facts, node);
      return [
        ...lackUnless(found[removalMarkerPath] !== undefined, `${node} has the services and passwords of the region`),
        ...lackUnless(server.state === 'stopped', `${node}: PostgreSQL runs`),
      ];
    },
    commands: () => [
      { on: node, summary: 'end the access to any backup repository', run: withdrawAccessArgv() },
      { on: node, summary: 'disable the cluster and the jobs, and remove their passwords', run },
    ],
  };
}
