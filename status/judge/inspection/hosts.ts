// Judges the hosts of the nodes: their versions, clocks, names, addresses, and what their operating system does. Pure.
import { isInNetwork, isLoopback, isSameAddress } from '../../../lib/host/network/address.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { getVipAddress } from '../../../lib/pacemaker/layout/region-vips.ts';
import { readAgentParameters } from '../../facts/agent-parameters.ts';
import { findOwnInterface } from '../../facts/inspection.ts';
import { act } from '../finding.ts';
import { certificateWarningDays } from '../servers/own-server.ts';
import { describeDifference, report, reportOn, type Findings, type Inspection } from './finding.ts';

export function findUnreachableNodes({ unreachable = {} }: Inspection): Findings {
  return Object.entries(unreachable).flatMap(([node, why]) =>
    reportOn(node, 'UNREACHABLE', `cfha gets no answer: ${why}`),
  );
}

export function findDifferentAgents({ hosts = [] }: Inspection): Findings {
  const found = describeDifference(hosts, ({ versions }) => `${versions.agent} ${versions.cfha}`.trim());
  const todo = act('cfha upgrade-cfha REGION.yaml, with the cfha that all nodes should have');
  return found === undefined ? [] : report('VERSIONS_DIFFER', `the resource agent is ${found}`, todo);
}

export function findDifferentClusterSoftware({ hosts = [] }: Inspection): Findings {
  return (['pacemaker', 'corosync'] as const).flatMap((program) => {
    const found = describeDifference(hosts, ({ versions }) => versions[program]);
    return found === undefined ? [] : report('VERSIONS_DIFFER', `${program} has the version ${found}`);
  });
}

export function findDifferentServers({ hosts = [] }: Inspection): Findings {
  const found = describeDifference(hosts, ({ files }) => files?.postgresVersion ?? '');
  return found === undefined ? [] : report('SERVERS_DIFFER', `PostgreSQL has the version ${found}`);
}

export function findWrongBootUnits({ hosts = [] }: Inspection): Findings {
  return hosts.flatMap(({ node, units }) =>
    units.flatMap(({ name, isEnabled }) => {
      const isOfCluster = !name.startsWith('postgresql');
      if (isOfCluster === isEnabled) return [];
      const todo = act(`systemctl ${isEnabled ? 'disable' : 'enable'} ${name}`, node);
      return reportOn(node, 'BOOT_UNITS_WRONG', `${name} is ${isEnabled ? 'enabled' : 'not enabled'}`, todo);
    }),
  );
}

export function findOtherStarters({ hosts = [] }: Inspection): Findings {
  return hosts.flatMap(({ node, starters }) =>
    starters.flatMap(({ what, command }) =>
      reportOn(node, 'STARTED_ELSEWHERE', `${what} starts PostgreSQL: ${command}`),
    ),
  );
}

export function findAutomaticUpdates({ hosts = [] }: Inspection): Findings {
  const excludeServices =
    'write into /etc/needrestart/conf.d/cfha.conf: $nrconf{override_rc}{qr(^(corosync|pacemaker|pcsd)\\b)} = 0;';
  const excludePackages =
    'with apt: Unattended-Upgrade::Package-Blacklist { "corosync"; "pacemaker"; "postgresql"; }; with dnf: excludepkgs=corosync*,pacemaker*,postgresql*';
  return hosts.flatMap(({ node, automaticRestarts, automaticInstallations }) => [
    ...automaticRestarts.flatMap((says) => reportOn(node, 'AUTOMATIC_UPDATES', says, act(excludeServices))),
    ...automaticInstallations.flatMap((says) => reportOn(node, 'AUTOMATIC_UPDATES', says, act(excludePackages))),
  ]);
}

const maxClockSkewMs = 1000;

export function findClocksApart({ hosts: [first, ...others] = [] }: Inspection): Findings {
  if (first === undefined) return [];
  return others.flatMap(({ node, clockMs, clockErrorMs }) => {
    const skewMs = clockMs - first.clockMs;
    if (Math.abs(skewMs) <= maxClockSkewMs + clockErrorMs + first.clockErrorMs) return [];
    return report('CLOCKS_APART', `the clocks of ${node} and ${first.node} differ by ${(skewMs / 1000).toFixed(1)} s`);
  });
}

export function findUnkeptClocks({ hosts = [] }: Inspection): Findings {
  return hosts
    .filter(({ isClockSynchronised }) => isClockSynchronised === false)
    .flatMap(({ node }) => reportOn(node, 'CLOCK_NOT_KEPT', 'the clock is not synchronised'));
}

export function findAmbiguousNames({ hosts = [], view }: Inspection): Findings {
  return view.nodes.flatMap(({ name }) => {
    const answers = hosts.map(({ node, names }) => ({ node, addresses: getOwn(names, name) ?? [] }));
    const isUsable = answers.every(({ addresses }) => addresses.length > 0 && !addresses.some(isLoopback));
    if (isUsable && describeDifference(answers, ({ addresses }) => addresses.join()) === undefined) return [];
    const found = answers.map(({ node, addresses }) => `${addresses.join(' ') || 'nothing'} on ${node}`);
    return report('NAME_ELSEWHERE', `the name ${name} resolves to ${found.join(', ')}`);
  });
}

/** Another device is right too if the node has an address of its own there, in the network of the virtual IP. */
export function findVipOnWrongDevice({ hosts = [], cib, view: { vip } }: Inspection): Findings {
  const host = hosts.find(({ node }) => node === vip?.on);
  if (vip === undefined || host === undefined) return [];
  const own = findOwnInterface(host);
  const used = host.interfaces.find(({ addresses }) =>
    addresses.some((one) => isSameAddress(one.address, vip.address)),
  );
  if (used === undefined) {
    const says = `Pacemaker runs ${vip.id} on ${host.node}, but that node lacks the address ${vip.address}`;
    return [{ code: 'VIP_ELSEWHERE', node: host.node, says, todo: act(`pcs resource restart ${vip.id}`) }];
  }
  if (own === undefined || used === own) return [];
  const isVirtual = (address: string): boolean =>
    cib.primitives.some((one) => isSameAddress(getVipAddress(one), address));
  if (
    used.addresses.some(
      ({ address, prefix }) => !isVirtual(address) && isInNetwork(vip.address, `${address}/${prefix}`),
    )
  )
    return [];
  const says = `${vip.address} is on ${used.device}, but the node’s own address is on ${own.device}`;
  const todo = act(`pcs resource update ${vip.id} nic= (IPaddr2 then finds the device itself), or nic=${own.device}`);
  return reportOn(host.node, 'VIP_ON_WRONG_DEVICE', says, todo);
}

export function findExclusiveNetworks({ hosts = [] }: Inspection): Findings {
  return hosts.flatMap(({ node, exclusiveNetworks }) =>
    exclusiveNetworks.flatMap((name) => {
      const action = `write the lines [Network] and KeepConfiguration=static into /etc/systemd/network/${name}.d/cfha.conf`;
      return reportOn(node, 'NETWORKD_REMOVES_VIP', `${name} lacks KeepConfiguration`, act(action, node));
    }),
  );
}

export function findVolatileJournals({ hosts = [] }: Inspection): Findings {
  return hosts
    .filter(({ isJournalVolatile }) => isJournalVolatile)
    .flatMap(({ node }) => reportOn(node, 'JOURNAL_VOLATILE', 'the journal is in /run'));
}

export function findRemovedSharedMemory({ hosts = [] }: Inspection): Findings {
  return hosts.flatMap(({ node, ipc }) => {
    if (ipc === undefined || !ipc.isRemoved || ipc.uid <= ipc.systemUidMax) return [];
    return reportOn(node, 'SHARED_MEMORY_REMOVED', `RemoveIPC is on, and pgdba (uid ${ipc.uid}) is not a system user`);
  });
}

export function findIgnoredEnvironments({ hosts = [] }: Inspection): Findings {
  return hosts.flatMap(({ node, files }) =>
    (files?.environmentFiles ?? []).flatMap((file) =>
      reportOn(node, 'ENVIRONMENT_IGNORED', `only pg_ctlcluster reads ${file}, and Pacemaker does not`),
    ),
  );
}

export function findExpiringPcsdCertificates({ hosts = [], now }: Inspection): Findings {
  return hosts.flatMap(({ node, pcsdCertificateExpiryMs: expiryMs = Infinity }) => {
    if (expiryMs - now.getTime() > certificateWarningDays * 86_400_000) return [];
    const says = `on ${node}, the certificate of pcsd is valid until ${new Date(expiryMs).toISOString().slice(0, 10)}`;
    return { code: 'CERTIFICATE_EXPIRES', node, says, todo: act('install a new one with pcs pcsd certkey', node) };
  });
}

export function findSuperuserEndpoints({ hosts = [], view }: Inspection): Findings {
  const { pgdba } = readAgentParameters(view);
  return hosts
    .filter(({ endpointUser }) => endpointUser === pgdba)
    .flatMap(({ node }) => reportOn(node, 'ENDPOINT_SUPERUSER', `cfha-serve.service runs as ${pgdba}, a superuser`));
}

export function findUnpausablePoolers({ hosts = [] }: Inspection): Findings {
  if (hosts.every(({ poolerObstacles }) => poolerObstacles === undefined)) return [];
  return hosts.flatMap(({ node, poolerObstacles = ['there is no list of poolers'] }) =>
    poolerObstacles.flatMap((says) => reportOn(node, 'POOLER_NOT_PAUSABLE', says)),
  );
}

export function findDrift({ drift = [] }: Inspection): Findings {
  return drift.flatMap((says) => report('DRIFT', says));
}
