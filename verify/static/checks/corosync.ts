// Checks of Corosync: its configuration file, its running values and its links.
import { calculateStallTolerance, knetTickMs, type RunningTimers } from '../../../lib/pacemaker/corosync/stall.ts';
import { parseTotemOptions } from '../../../lib/pacemaker/corosync/conf.ts';
import type { NodeFacts, RegionCheck } from '../facts.ts';
import {
  passIf,
  passIfEqual,
  createUnknownVerdict,
  failIfProblems,
} from '../../../status/judge/configuration/check.ts';
import { equalNodesCitation, listValuesByNode } from './nodes.ts';

function findTotemDifferences({ node, corosync, corosyncConf }: NodeFacts): readonly string[] {
  const totem = parseTotemOptions(corosyncConf.text);
  return ['token', 'consensus', 'join', 'transport'].flatMap((key) => {
    const configured = totem.get(key);
    // With more than two nodes, Corosync adds token_coefficient to the token timeout of its runtime configuration. So
    // for `token`, the file is compared with `totem.token`, which lacks that addition.
    const calculated = key === 'token' ? undefined : corosync[`runtime.config.totem.${key}`];
    const running = calculated ?? corosync[`totem.${key}`] ?? corosync[`runtime.config.totem.${key}`];
    return configured === undefined || running === undefined || configured === running
      ? []
      : [`${node}: totem.${key} is ${configured} in corosync.conf, but corosync runs with ${running}`];
  });
}

/**
 * Returns the running token timeout in milliseconds. With more than two nodes, the value includes the time that
 * `token_coefficient` adds.
 */
function readTokenTimeout({ corosync }: NodeFacts): number | undefined {
  const value = corosync['runtime.config.totem.token'] ?? corosync['totem.token'];
  return value === undefined ? undefined : Number(value);
}

/** Returns the running timers of the first link; none if Corosync does not report them. */
function readRunningTimers({ corosync }: NodeFacts): readonly RunningTimers[] {
  const read = (key: string): number => Number(corosync[`runtime.config.totem.${key}`]);
  const timers = {
    token: read('token'),
    consensus: read('consensus'),
    pingInterval: read('interface.0.knet_ping_interval'),
    pongCount: Number(corosync['totem.interface.0.knet_pong_count'] ?? 2),
  };
  return Object.values(timers).some(Number.isNaN) ? [] : [timers];
}

export const corosyncChecks: readonly RegionCheck[] = [
  {
    code: 'COROSYNC_CONF_ALIKE',
    severity: 'critical',
    asks: 'nodes',
    says: 'every node has the same corosync.conf',
    source: equalNodesCitation,
    judge: ({ nodes }) =>
      passIfEqual(
        'SHA-256',
        listValuesByNode(nodes, ({ corosyncConf }) => corosyncConf.hash.slice(0, 16)),
      ),
    remedy: 'pcs cluster sync corosync; pcs cluster reload corosync',
  },
  {
    code: 'COROSYNC_RUNNING',
    severity: 'warning',
    asks: 'nodes',
    says: 'corosync runs with the values of corosync.conf',
    source: 'SUSE’s cluster checker Trento checks both the file and the running value',
    judge: ({ nodes }) =>
      failIfProblems(nodes.flatMap(findTotemDifferences), 'running and configured values are the same'),
    remedy: 'pcs cluster reload corosync; a change of token or transport needs a restart of corosync',
  },
  {
    code: 'COROSYNC_TOKEN',
    severity: 'warning',
    asks: 'nodes',
    says: 'corosync’s token timeout is between 1 s and 300 s',
    source: 'access.redhat.com/solutions/300953 (300 s at most)',
    judge: ({ nodes }) => {
      const tokens = nodes.flatMap((node) => readTokenTimeout(node) ?? []);
      return tokens.length === 0
        ? createUnknownVerdict('corosync-cmapctl reports no token timeout')
        : failIfProblems(
            tokens.filter((ms) => ms < 1000 || ms > 300_000).map((ms) => `${String(ms)} ms`),
            `${String(tokens[0])} ms`,
          );
    },
    remedy: 'pcs cluster config update totem token=3000',
  },
  {
    code: 'COROSYNC_STALL',
    severity: 'advice',
    asks: 'nodes',
    says: 'corosync’s links return quickly after a stall',
    source:
      'measured: with corosync’s default pings and a token timeout of 3 s, a cable that is out for 2 s loses a node',
    judge: ({ nodes }) => {
      const all = nodes.flatMap(readRunningTimers);
      if (all.length === 0) return createUnknownVerdict('corosync-cmapctl reports no ping interval');
      return passIf(
        all.every(({ pingInterval }) => pingInterval <= knetTickMs),
        `the timers cover a stall of ${String(Math.min(...all.map(calculateStallTolerance)))} s`,
      );
    },
    remedy: 'cfha apply REGION.yaml sets the timers while the cluster runs',
  },
  {
    code: 'COROSYNC_LINKS',
    severity: 'critical',
    asks: 'nodes',
    says: 'all links between the nodes are connected',
    source: 'SUSE’s cluster checker Trento; OpenShift’s fencing test, fencing_validator',
    judge: ({ nodes }) => {
      const all = nodes.flatMap(({ node, links }) => links.map((link) => ({ node, ...link })));
      return all.length === 0
        ? createUnknownVerdict('corosync-cfgtool reports no links')
        : failIfProblems(
            all.filter(({ ok }) => !ok).map(({ node, to, says }) => `${node} → Corosync’s node ${to}: ${says}`),
            `${String(all.length)} links`,
          );
    },
    remedy: 'run corosync-cfgtool -s on both nodes; open UDP 5405 in the firewall between them',
  },
];
