// Judges Corosync by its configuration file, its running values and its links. Pure.
import { getOwn } from '../../../lib/own-property.ts';
import { parseTotemOptions } from '../../../lib/pacemaker/corosync/conf.ts';
import { calculateStallTolerance, knetTickMs } from '../../../lib/pacemaker/corosync/stall.ts';
import type { InspectedHost } from '../../facts/inspection.ts';
import { act } from '../finding.ts';
import { report, reportOn, type Findings, type Inspection } from './finding.ts';

const readRunning = ({ corosync }: InspectedHost, key: string): string | undefined =>
  getOwn(corosync, `runtime.config.totem.${key}`) ?? getOwn(corosync, `totem.${key}`);

/** A quorum device has votes of its own. The status reports two nodes that lack two_node. */
export function findUnsafeVotes({ hosts = [], view }: Inspection): Findings {
  const count = String(view.nodes.length);
  return hosts.flatMap(({ node, corosync }) => {
    if (corosync['quorum.device.model'] !== undefined) return [];
    const votes = corosync['runtime.votequorum.expected_votes'] ?? corosync['quorum.expected_votes'] ?? count;
    if (votes !== count) return reportOn(node, 'QUORUM_UNSAFE', `expected_votes is ${votes}, not ${count}`);
    if (count !== '2' || corosync['quorum.wait_for_all'] !== '0') return [];
    const says = 'wait_for_all is off: a node that starts alone fences the other one, and may have outdated data';
    return reportOn(node, 'QUORUM_UNSAFE', says);
  });
}

export function findDifferentFiles({ hosts: [first, ...others] = [] }: Inspection): Findings {
  if (first === undefined) return [];
  return others
    .filter(({ corosyncConf }) => corosyncConf !== first.corosyncConf)
    .flatMap(({ node }) => reportOn(node, 'COROSYNC_CONF_DIFFERS', `corosync.conf differs from that on ${first.node}`));
}

export function findUnloadedOptions({ hosts = [] }: Inspection): Findings {
  return hosts.flatMap((host) => {
    const totem = parseTotemOptions(host.corosyncConf);
    return ['token', 'consensus', 'join', 'transport'].flatMap((key) => {
      const configured = totem.get(key);
      // With more than two nodes, the running token timeout includes token_coefficient, and `totem.token` does not.
      const running = (key === 'token' ? host.corosync['totem.token'] : undefined) ?? readRunning(host, key);
      if (configured === undefined || running === undefined || configured === running) return [];
      const says = `totem.${key} is ${configured} in corosync.conf, but Corosync runs with ${running}`;
      return reportOn(host.node, 'COROSYNC_CONF_DIFFERS', says);
    });
  });
}

export function findUnfitTokens({ hosts = [] }: Inspection): Findings {
  const todo = act('pcs cluster config update totem token=3000');
  return [...new Set(hosts.map((host) => Number(readRunning(host, 'token'))))]
    .filter((ms) => ms < 1000 || ms > 300_000)
    .flatMap((ms) => report('COROSYNC_TIMERS_UNFIT', `Corosync’s token timeout is ${ms} ms`, todo));
}

export function findSlowLinks({ hosts = [] }: Inspection): Findings {
  const timers = hosts.map((host) => ({
    token: Number(readRunning(host, 'token')),
    consensus: Number(readRunning(host, 'consensus')),
    pingInterval: Number(readRunning(host, 'interface.0.knet_ping_interval')),
    pongCount: Number(host.corosync['totem.interface.0.knet_pong_count'] ?? 2),
  }));
  const slow = timers.filter(({ pingInterval }) => pingInterval > knetTickMs);
  if (slow.length === 0) return [];
  const seconds = Math.min(...slow.map(calculateStallTolerance));
  return report('COROSYNC_TIMERS_UNFIT', `Corosync’s timers cover a stall of only ${seconds} s`);
}

export function findBrokenLinks({ hosts = [], view }: Inspection): Findings {
  return hosts.flatMap(({ node, brokenLinks }) =>
    brokenLinks.flatMap(({ id, state }) => {
      const peer = view.nodes.find(({ corosyncId }) => corosyncId === id)?.name ?? `the node ${id}`;
      return reportOn(node, 'LINK_DOWN', `a link of Corosync to ${peer} is down (${state})`);
    }),
  );
}
