// Checks of fencing, which every failover needs.
import { isTrue, parseScore, parseDurationSeconds } from '../../../lib/pacemaker/cib/values.ts';
import type { CibFacts } from '../../../status/facts/cib-facts.ts';
import { listFenceDevices, readFencingProperty } from '../../../status/facts/cib-queries.ts';
import { distinctMachinesCheck, safeOptionsCheck } from '../../../status/judge/configuration/fence-devices.ts';
import type { NodeFacts, RegionCheck } from '../facts.ts';
import { passIf, failIfProblems, createInapplicableVerdict } from '../../../status/judge/configuration/check.ts';
import { listFenceObstacles } from '../../../lib/pacemaker/fencing/levels.ts';
import { listShortTimeouts } from '../../../lib/pacemaker/fencing/timeout.ts';
import { findShortDelay } from '../../../status/judge/fencing/drills.ts';

const redHatPolicyCitation = 'Red Hat, Support Policies for RHEL High Availability Clusters (articles/2881341)';

function listNodeNames({ view }: CibFacts): readonly string[] {
  return view.nodes.map(({ name }) => name);
}

/**
 * Describes the configured delay that keeps two nodes from fencing each other at the same time; undefined if there is
 * no delay.
 */
function describeFencingDelay(cib: CibFacts): string | undefined {
  const priority = parseDurationSeconds(cib.properties['priority-fencing-delay']) ?? 0;
  if (priority > 0 && (parseScore(cib.postgres.meta['priority']) ?? 0) > 0)
    return `priority-fencing-delay is ${String(priority)} s, and the promoted instance has priority`;
  const delayed = listFenceDevices(cib).find(
    ({ attributes: a }) => (a['pcmk_delay_max'] ?? a['pcmk_delay_base']) !== undefined,
  );
  return delayed && `${delayed.id} has a pcmk_delay`;
}

/**
 * With lms and wait_for_all, a node that loses the device keeps its vote. With no-quorum-policy=ignore, a node fences
 * without quorum.
 */
function doesQuorumDeviceDecide({ properties }: CibFacts, nodes: readonly NodeFacts[]): boolean {
  const decides = ({ corosync }: NodeFacts): boolean =>
    corosync['quorum.device.model'] !== undefined &&
    corosync['runtime.votequorum.two_node'] !== '1' &&
    !(corosync['quorum.device.net.algorithm'] === 'lms' && corosync['quorum.wait_for_all'] === '1');
  return nodes.length > 0 && nodes.every(decides) && properties['no-quorum-policy']?.toLowerCase() !== 'ignore';
}

// A stonith-max-attempts of at least this value counts as unlimited. Even if the fence device fails immediately each
// time, Pacemaker needs about a day to use up these attempts.
const unlimitedAttemptsThreshold = 50_000;

export const fencingChecks: readonly RegionCheck[] = [
  {
    code: 'FENCING_ENABLED',
    severity: 'critical',
    asks: 'configuration',
    says: 'fencing is enabled',
    source: redHatPolicyCitation,
    judge: ({ cib }) => {
      const value = readFencingProperty(cib, 'enabled');
      return passIf(isTrue(value, true), `stonith-enabled is ${value ?? 'not set, which means true'}`);
    },
    remedy: 'create and test a fence device; then pcs property set stonith-enabled=true',
  },
  {
    code: 'FENCING_EVERY_NODE',
    severity: 'critical',
    asks: 'configuration',
    says: 'every node has an enabled fence device that another node may use',
    source: redHatPolicyCitation,
    judge: ({ cib }) =>
      failIfProblems(
        [
          ...new Set(
            listNodeNames(cib).flatMap((node) => listFenceObstacles(cib.view.fenceSetup, node).map(({ says }) => says)),
          ),
        ],
        ...listFenceDevices(cib).map(({ id, agent }) => `${id} (${agent})`),
        ...(cib.view.watchdogFencing === true ? ['every node fences itself by its watchdog (diskless sbd)'] : []),
      ),
    remedy:
      'pcs stonith create DEVICE AGENT OPTION=VALUE, pcs stonith enable DEVICE, pcs constraint delete ID, or add the node to pcmk_host_map',
  },
  distinctMachinesCheck,
  safeOptionsCheck,
  {
    code: 'FENCING_MONITORED',
    severity: 'warning',
    asks: 'configuration',
    says: 'every fence device is monitored',
    source: 'Pacemaker Explained, Fencing; SUSE’s cluster checker Trento',
    judge: ({ cib }) =>
      failIfProblems(
        listFenceDevices(cib)
          .filter(
            ({ operations }) =>
              !operations.some((op) => op.name === 'monitor' && (parseDurationSeconds(op['interval']) ?? 0) > 0),
          )
          .map(({ id }) => `${id} has no monitor operation`),
        'every device has a monitor',
      ),
    remedy: 'pcs stonith update DEVICE op monitor interval=60s',
  },
  {
    code: 'FENCING_SECRET',
    severity: 'warning',
    asks: 'configuration',
    says: 'the CIB, which every node stores on its disk, contains no fence device password',
    source: 'root on every node can read the CIB',
    judge: ({ cib }) =>
      failIfProblems(
        listFenceDevices(cib).flatMap(({ id, attributes }) =>
          ['password', 'passwd'].filter((name) => Object.hasOwn(attributes, name)).map((name) => `${id} has ${name}=`),
        ),
        'no password was found',
      ),
    remedy:
      'replace the password with password_script=SCRIPT, where SCRIPT prints the password from a file with mode 0600',
  },
  {
    code: 'FENCING_RACE',
    severity: 'warning',
    asks: 'configuration',
    says: 'after a partition, two nodes do not fence each other at the same moment',
    source: 'access.redhat.com/solutions/91653; SUSE’s cluster checker Trento (priority-fencing-delay)',
    judge: ({ cib, nodes }) => {
      if (cib.view.nodes.length !== 2)
        return createInapplicableVerdict(
          `${String(cib.view.nodes.length)} nodes: only the partition with the majority can fence`,
        );
      if (cib.view.watchdogFencing === true) return createInapplicableVerdict('the node without quorum resets itself');
      if (doesQuorumDeviceDecide(cib, nodes))
        return createInapplicableVerdict('only the node with the vote of the quorum device can fence');
      const short = findShortDelay(cib);
      if (short !== undefined) return passIf(false, short.says);
      const delay = describeFencingDelay(cib);
      return passIf(
        delay !== undefined,
        delay ?? 'no fencing delay is set: the nodes can fence each other, and then both are down',
      );
    },
    remedy: 'pcs property set priority-fencing-delay=5s, and pcs resource meta RESOURCE priority=10',
    repair: (cib) =>
      `pcs property set priority-fencing-delay=${findShortDelay(cib)?.needed ?? 5}s, and pcs resource meta ${cib.view.resource} priority=10`,
  },
  {
    code: 'FENCING_TIMEOUT',
    severity: 'warning',
    asks: 'configuration',
    says: 'the fencing timeout is at least 40 s, and as long as each fence agent may need',
    source: 'Pacemaker Explained, stonith-timeout (default 60 s)',
    judge: ({ cib }) => {
      const value = readFencingProperty(cib, 'timeout') ?? '60s';
      const seconds = parseDurationSeconds(value) ?? 0;
      const { devices, watchdog } = cib.view.fenceSetup;
      // A short timeout is intended where the watchdog is the next level.
      const short = listShortTimeouts(watchdog ? [] : devices, seconds).map(
        ({ device, allowed, needed }) => `${device} has ${allowed} s for a reboot, and may need ${needed} s`,
      );
      return passIf(seconds >= 40 && short.length === 0, [`stonith-timeout is ${value}`, ...short].join('; '));
    },
    remedy: 'pcs property set stonith-timeout=60s, or pcs stonith update DEVICE pcmk_reboot_timeout=SECONDS',
  },
  {
    code: 'FENCING_ATTEMPTS',
    severity: 'warning',
    asks: 'configuration',
    says: 'Pacemaker retries fencing until it succeeds',
    source:
      'measured: a device that fails at once uses up ten attempts (the default) in 18 s; then no standby is promoted until the next cluster-recheck-interval, 15 minutes later',
    judge: ({ cib }) => {
      const value = readFencingProperty(cib, 'max-attempts') ?? '10';
      return passIf((parseScore(value) ?? 0) >= unlimitedAttemptsThreshold, `stonith-max-attempts is ${value}`);
    },
    remedy: 'pcs property set stonith-max-attempts=INFINITY',
  },
  {
    code: 'FENCING_ACTION',
    severity: 'warning',
    asks: 'configuration',
    says: 'fencing reboots a node instead of leaving it powered off',
    source: 'a node that stays off cannot rejoin without an administrator',
    judge: ({ cib }) => {
      const action = readFencingProperty(cib, 'action') ?? 'reboot';
      return passIf(action === 'reboot', `stonith-action is ${action}`);
    },
    remedy: 'pcs property set stonith-action=reboot',
  },
  {
    code: 'FENCING_DEVICE',
    severity: 'critical',
    asks: 'status',
    says: 'the cluster’s last operation on every fence device succeeded',
    source: 'OpenShift’s fencing test, fencing_validator: a device that rejects the login cannot fence',
    judge: ({ cib }) =>
      failIfProblems(
        cib.view.devices.filter(({ failed }) => failed).map(({ id }) => `${id} has failed`),
        'no device has failed',
      ),
    remedy: 'repair what the log of the device names; then crm_resource --wait, and pcs stonith cleanup DEVICE',
  },
  {
    code: 'FENCING_ANSWERS',
    severity: 'critical',
    asks: 'nodes',
    says: 'every node can query the fence device, and the device reports all nodes as powered on',
    source: 'OpenShift’s issue openshift/installer#10546',
    judge: ({ nodes }) => {
      const all = nodes.flatMap(({ node, fencing }) => fencing.map((tried) => ({ node, ...tried })));
      if (all.length === 0) return createInapplicableVerdict('no fence device can report the power status');
      const bad = all.filter(({ ok }) => !ok);
      return failIfProblems(
        bad.map(({ node, to, says }) => `${node} → ${to}: ${says}`),
        ...all.map(({ node, to }) => `${node} → ${to}: on`),
      );
    },
    remedy:
      'check the address, the user and the password of the fence device, and the network between the node and the device',
  },
];
