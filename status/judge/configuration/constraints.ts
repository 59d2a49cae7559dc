// Checks of the virtual IP, and of the constraints that bind it to the primary.
import { isPromotedRole, selectPromotedRoleName } from '../../../lib/pacemaker/dialect.ts';
import { listConstraintTargetIds } from '../../../lib/pacemaker/layout/resources.ts';
import type { CibFacts } from '../../facts/cib-facts.ts';
import { findMasterIp, findVip } from '../../facts/cib-queries.ts';
import {
  passCheck,
  passIf,
  failIfProblems,
  createInapplicableVerdict,
  type CibCheck,
  type CheckVerdict,
} from './check.ts';
import type { Values } from '../../../lib/pacemaker/cib/element.ts';
import { readMigrationThreshold, parseScore } from '../../../lib/pacemaker/cib/values.ts';

const clusterSetupCitation = 'CloudForms reference architecture, cluster setup; docs/reference/goals.md';

/**
 * Calls `judge` with the IDs of the virtual IP's resource and of its group. Without a virtual IP, the check does not
 * apply.
 */
function judgeVip(cib: CibFacts, judge: (names: readonly string[]) => CheckVerdict): CheckVerdict {
  const vip = findVip(cib);
  return vip === undefined
    ? createInapplicableVerdict('there is no virtual IP in the cluster')
    : judge(listConstraintTargetIds(vip));
}

function listVipIds(cib: CibFacts): readonly string[] {
  const vip = findVip(cib);
  return vip === undefined ? [] : listConstraintTargetIds(vip);
}

function listPostgresResourceIds({ view }: CibFacts): readonly string[] {
  return [view.clone, view.resource];
}

function findColocations(cib: CibFacts, names: readonly string[]): readonly Values[] {
  const is = (one: Values) =>
    one['constraint'] === 'colocation' &&
    names.includes(one['rsc'] ?? '') &&
    listPostgresResourceIds(cib).includes(one['with-rsc'] ?? '');
  return cib.constraints.filter(is);
}

function findOrderConstraints(
  cib: CibFacts,
  names: readonly string[],
  actions: readonly [string, string],
): readonly Values[] {
  const [first, then] = actions;
  return cib.constraints.filter(
    (one) =>
      one['constraint'] === 'order' &&
      listPostgresResourceIds(cib).includes(one['first'] ?? '') &&
      names.includes(one['then'] ?? '') &&
      one['first-action'] === first &&
      (one['then-action'] ?? one['first-action']) === then,
  );
}

function describeConstraint(one: Values): string {
  return Object.entries(one)
    .filter(([name]) => name !== 'id')
    .map(([name, value]) => `${name}=${value}`)
    .join(' ');
}

function judgeColocation(cib: CibFacts, names: readonly string[]): CheckVerdict {
  const found = findColocations(cib, names);
  if (found.length === 0) return failIfProblems([`no colocation of ${names[0] ?? ''} with ${cib.view.clone}`]);
  const good = found.filter((one) => isPromotedRole(one['with-rsc-role']) && parseScore(one['score']) === Infinity);
  return good.length > 0
    ? passCheck(...good.map(describeConstraint))
    : failIfProblems(
        found.map(
          (one) => `the colocation is not with the promoted role, or is not mandatory: ${describeConstraint(one)}`,
        ),
      );
}

/** Whether `pcs resource move`, `pcs resource ban` or an interrupted `cfha` command has left a constraint behind. */
export const isTemporaryConstraint = ({ constraint, id = '' }: Values): boolean =>
  constraint === 'location' && /^(cli-(ban|prefer|standby)-|cfha-)/.test(id);

export const constraintChecks: readonly CibCheck[] = [
  {
    code: 'VIP_RESOURCE',
    severity: 'critical',
    asks: 'configuration',
    says: 'master_ip, the address to which standbys connect, is a resource of the cluster',
    source: clusterSetupCitation,
    judge: ({ cib }) => {
      const address = cib.view.parameters['master_ip'];
      if (address === undefined) return createInapplicableVerdict('master_ip is not set');
      const vip = findMasterIp(cib);
      return passIf(
        vip !== undefined,
        vip === undefined ? `no IPaddr2 resource has ip=${address}` : `${vip.id} has ${address}`,
      );
    },
    remedy: 'pcs resource create pgvip ocf:heartbeat:IPaddr2 ip=ADDRESS cidr_netmask=PREFIX',
    repair: ({ view }) => `pcs resource create pgvip ocf:heartbeat:IPaddr2 ip=${view.parameters['master_ip'] ?? ''}`,
  },
  {
    code: 'VIP_MONITORED',
    severity: 'warning',
    asks: 'configuration',
    says: 'Pacemaker monitors the virtual IP',
    source: clusterSetupCitation,
    judge: ({ cib }) => {
      const monitor = findVip(cib)?.operations.find(({ name }) => name === 'monitor');
      if (findVip(cib) === undefined) return createInapplicableVerdict('there is no virtual IP in the cluster');
      return passIf(
        monitor !== undefined,
        monitor === undefined ? 'the virtual IP has no monitor operation' : `every ${monitor['interval'] ?? '?'}`,
      );
    },
    remedy: 'pcs resource update pgvip op monitor interval=10s timeout=20s',
  },
  {
    code: 'VIP_RESTARTS',
    severity: 'warning',
    asks: 'configuration',
    says: 'Pacemaker restarts a failed virtual IP on the primary’s node, the only node where it is allowed to run',
    source: 'Pacemaker Explained, migration-threshold; the drill "vip"',
    judge: ({ cib }) =>
      judgeVip(cib, () => {
        const limit = readMigrationThreshold({ ...cib.defaults, ...findVip(cib)?.groupMeta, ...findVip(cib)?.meta });
        return passIf(limit === undefined, `migration-threshold is ${String(limit ?? 'INFINITY')}`);
      }),
    remedy: 'pcs resource meta pgvip migration-threshold=INFINITY',
  },
  {
    code: 'VIP_COLOCATION',
    severity: 'critical',
    asks: 'configuration',
    says: 'a mandatory colocation keeps the virtual IP on the primary’s node',
    source: clusterSetupCitation,
    judge: ({ cib }) => judgeVip(cib, (names) => judgeColocation(cib, names)),
    remedy:
      'pcs constraint colocation add pgvip with Promoted CLONE INFINITY (with pcs 0.10: with Master), and remove the wrong colocation, if there is one',
    repair: (cib) =>
      [
        ...findColocations(cib, listVipIds(cib)).map(({ id = '' }) => `pcs constraint delete ${id}`),
        `pcs constraint colocation add ${listVipIds(cib).at(-1) ?? ''} with ${selectPromotedRoleName(cib.view.featureSet)} ${cib.view.clone}`,
      ].join('; '),
  },
  {
    code: 'VIP_AFTER_PROMOTE',
    severity: 'critical',
    asks: 'configuration',
    says: 'the virtual IP starts after the promotion',
    source: clusterSetupCitation,
    judge: ({ cib }) =>
      judgeVip(cib, (names) => {
        const found = findOrderConstraints(cib, names, ['promote', 'start']).filter(
          (one) => one['kind'] !== 'Optional',
        );
        return passIf(
          found.length > 0,
          found.map(describeConstraint)[0] ??
            `no order constraint: promote ${cib.view.clone} then start ${names[0] ?? ''}`,
        );
      }),
    remedy: 'pcs constraint order promote CLONE then start pgvip symmetrical=false kind=Mandatory',
  },
  {
    code: 'VIP_AFTER_DEMOTE',
    severity: 'warning',
    asks: 'configuration',
    says: 'the virtual IP stops after the demotion, so that PostgreSQL can still close the clients’ connections',
    source: clusterSetupCitation,
    judge: ({ cib }) =>
      judgeVip(cib, (names) => {
        const found = findOrderConstraints(cib, names, ['demote', 'stop']);
        return passIf(
          found.length > 0,
          found.map(describeConstraint)[0] ??
            `no order constraint: demote ${cib.view.clone} then stop ${names[0] ?? ''}`,
        );
      }),
    remedy: 'pcs constraint order demote CLONE then stop pgvip symmetrical=false kind=Optional',
  },
  {
    code: 'CONSTRAINTS_LEFT_OVER',
    severity: 'critical',
    asks: 'configuration',
    says: 'no location constraint is left over from a move, a switchover or a rejoin',
    source: 'SUSE’s cluster checker Trento (constraints that a move leaves behind); docs/operate/switchover.md',
    judge: ({ cib }) => {
      const found = cib.constraints.filter(isTemporaryConstraint);
      return failIfProblems(
        found.map((one) => `${one['id'] ?? ''}: ${describeConstraint(one)}`),
        'no such constraint',
      );
    },
    remedy:
      'pcs resource clear CLONE, or pcs constraint delete ID; for cfha-node-change-NODE, repeat cfha apply instead',
  },
  {
    code: 'CONSTRAINTS_PREFERENCE',
    severity: 'warning',
    asks: 'configuration',
    says: 'no constraint prefers a node with a score above the stickiness: such a constraint would move the primary back',
    source: 'CloudForms reference architecture: the primary does not move back automatically',
    judge: ({ cib }) => {
      const stickiness = parseScore(cib.defaults['resource-stickiness']) ?? 0;
      const preferences = cib.constraints.filter(
        (one) =>
          one['constraint'] === 'location' &&
          listPostgresResourceIds(cib).includes(one['rsc'] ?? '') &&
          !isTemporaryConstraint(one) &&
          (parseScore(one['score']) ?? 0) > stickiness,
      );
      return failIfProblems(preferences.map(describeConstraint), 'no such constraint');
    },
    remedy: 'pcs constraint delete ID',
  },
];
