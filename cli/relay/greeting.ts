// What a node says about itself, so that the administrator's host can choose one.
import { readText } from '../../lib/host/files/disk.ts';
import { OperationalError, type Exec } from '../../lib/host/processes/exec.ts';
import { createSpawnExec } from '../../lib/host/processes/spawn.ts';
import { readLocalName } from '../../lib/pacemaker/attributes.ts';
import { findPrimaryNode } from '../../lib/pacemaker/cib/region-view.ts';
import { parseCorosyncConf } from '../../lib/pacemaker/corosync/conf.ts';
import { programVersion } from '../../meta/program-version.ts';
import { readRegion } from '../../status/collect/cib-query.ts';
import type { Greeting } from '../../lib/host/relay/messages.ts';
import { listUndelayedStandbys } from '../../lib/pacemaker/standbys.ts';

/** The region's name comes from Corosync's file, because backups are restored while the cluster is down too. */
export async function readGreeting(resource: string): Promise<Greeting> {
  const exec = createSpawnExec();
  const [node, cluster] = await Promise.all([readLocalName(exec), readCluster(resource, exec)]);
  return {
    region: parseCorosyncConf(readText('/etc/corosync/corosync.conf') ?? '').name,
    version: programVersion,
    node,
    cluster,
  };
}

async function readCluster(resource: string, exec: Exec): Promise<Greeting['cluster']> {
  try {
    const view = await readRegion(exec, resource);
    const primary = findPrimaryNode({ ...view, nodes: view.nodes.filter(({ online }) => online) });
    const [standby] = listUndelayedStandbys(view);
    return { quorate: view.quorate, primary: primary?.name, standby: standby?.name };
  } catch (error) {
    if (error instanceof OperationalError) return undefined; // a command that needs the cluster reports this error
    throw error;
  }
}
