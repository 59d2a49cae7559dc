// Checks of the PostgreSQL resource: its clone, its operations and its parameters.
import { maskSecretForms } from '../../../lib/host/secrets/forms.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { isPromotedRole, selectPromotedRoleName } from '../../../lib/pacemaker/dialect.ts';
import { isTrue, parseScore, parseDurationSeconds } from '../../../lib/pacemaker/cib/values.ts';
import type { CibFacts, PrimitiveOperation } from '../../facts/cib-facts.ts';
import { passIf, failIfProblems, type CibCheck } from './check.ts';
import { readOperationTimeout } from '../../facts/cib-queries.ts';
import { findRequiredTimeoutSeconds } from '../../../meta/actions.ts';
import { parameters } from '../../../meta/parameters.ts';
import { parameterTypes } from '../../../meta/parameter-types.ts';
import { parseConninfoOrEmpty } from '../../../lib/postgres/client/conninfo.ts';

const promotableCloneCitation =
  'Pacemaker Explained, promotable clones; the agents rely on Pacemaker’s notify actions to elect a primary';

const checkedOperations = ['start', 'stop', 'promote', 'demote', 'notify', 'monitor'];

function findTimeoutProblems(cib: CibFacts): readonly string[] {
  return checkedOperations.flatMap((name) => {
    const found = cib.postgres.operations.filter((op) => op.name === name);
    const judged: readonly PrimitiveOperation[] = found.length > 0 ? found : [{ name }];
    return judged.flatMap((op) => {
      const given = readOperationTimeout(cib, op);
      const least = findRequiredTimeoutSeconds(name, op['role']);
      const where = [name, op['role'], op['interval'] === undefined ? 'no such operation' : '']
        .filter((word) => word !== undefined && word !== '')
        .join(', ');
      return (parseDurationSeconds(given) ?? 0) < least
        ? [`${where}: timeout ${given}, but ${String(least)} s are required`]
        : [];
    });
  });
}

/** Returns the recurring monitor operations: those of the promoted role, and the others. */
function findMonitors({ postgres }: CibFacts) {
  const monitors = postgres.operations.filter(
    ({ name, interval }) => name === 'monitor' && (parseDurationSeconds(interval) ?? 0) > 0,
  );
  const ofPromoted = monitors.filter(({ role }) => isPromotedRole(role));
  return { ofPromoted, others: monitors.filter((op) => !ofPromoted.includes(op)) };
}

function findMonitorProblems(cib: CibFacts): readonly string[] {
  const { ofPromoted, others } = findMonitors(cib);
  const same = ofPromoted.filter((one) =>
    others.some((other) => parseDurationSeconds(other['interval']) === parseDurationSeconds(one['interval'])),
  );
  return [
    ...(ofPromoted.length === 0 ? ['the primary is not monitored: no monitor operation has role=Promoted'] : []),
    ...(others.length === 0 ? ['the standby has no monitor operation'] : []),
    ...same.map((op) => `two monitors have the interval ${op['interval'] ?? ''}: Pacemaker runs only one of them`),
    ...[...ofPromoted, ...others]
      .filter((op) => op['on-fail'] === 'ignore' || !isTrue(op['enabled'], true))
      .map((op) => `a monitor is disabled: on-fail=${op['on-fail'] ?? ''} enabled=${op['enabled'] ?? ''}`),
  ];
}

function findParameterProblems({ postgres }: CibFacts): readonly string[] {
  return Object.entries(postgres.attributes).flatMap(([name, value]) => {
    const parameter = getOwn(parameters, name);
    if (parameter === undefined) return [`the agent has no parameter ${name}`];
    const kind = parameterTypes[parameter.type];
    return kind.read(value) === undefined ? [`${name}="${value}": ${kind.expects} expected`] : [];
  });
}

/**
 * Returns a check of one meta attribute of the PostgreSQL clone. The second argument has the attribute's name, its
 * usual value and the test of its value.
 */
function createCloneMetaCheck(
  code: string,
  [meta, wanted, isRight]: readonly [string, string, (value: string | undefined) => boolean],
  rest: Pick<CibCheck, 'says' | 'severity'>,
): CibCheck {
  return {
    code,
    asks: 'configuration',
    source: promotableCloneCitation,
    ...rest,
    judge: ({ cib }) => {
      const value = getOwn(cib.cloneMeta, meta);
      return passIf(isRight(value), `${meta} of ${cib.view.clone} is ${value ?? 'not set'}`);
    },
    remedy: `pcs resource meta CLONE ${meta}=${wanted}`,
  };
}

export const resourceChecks: readonly CibCheck[] = [
  createCloneMetaCheck('CLONE_PROMOTABLE', ['promotable', 'true', (value) => isTrue(value)], {
    severity: 'critical',
    says: 'the PostgreSQL resource is a promotable clone',
  }),
  createCloneMetaCheck('CLONE_NOTIFY', ['notify', 'true', (value) => isTrue(value)], {
    severity: 'critical',
    says: 'Pacemaker notifies the agents of each promotion (the clone has notify=true)',
  }),
  createCloneMetaCheck('CLONE_ONE_PRIMARY', ['promoted-max', '1', (value) => (parseScore(value) ?? 1) === 1], {
    severity: 'critical',
    says: 'Pacemaker promotes at most one PostgreSQL instance',
  }),
  {
    code: 'CLONE_EVERYWHERE',
    severity: 'warning',
    asks: 'configuration',
    says: 'the PostgreSQL clone has an instance on every node',
    source: promotableCloneCitation,
    judge: ({ cib }) => {
      const count = cib.cloneMeta['clone-max'] ?? String(cib.view.nodes.length);
      return passIf(
        Number(count) >= cib.view.nodes.length,
        `clone-max is ${count}, nodes: ${String(cib.view.nodes.length)}`,
      );
    },
    remedy: 'pcs resource meta CLONE clone-max=NUMBER_OF_NODES',
  },
  {
    code: 'OPERATION_TIMEOUTS',
    severity: 'critical',
    asks: 'configuration',
    says: 'the timeout of every operation is at least 60 s, or the agent’s advertised timeout if that is less',
    source: 'the agent’s metadata; the CloudForms reference architecture (60 s); SUSE’s cluster checker Trento',
    judge: ({ cib }) =>
      failIfProblems(
        findTimeoutProblems(cib),
        ...cib.postgres.operations.map((op) => `${op.name} ${readOperationTimeout(cib, op)}`),
      ),
    remedy:
      'set agent.timeouts in the region file, then run cfha apply; without a region file: pcs resource update RESOURCE op NAME interval=SECONDS timeout=60s',
  },
  {
    code: 'OPERATION_MONITORS',
    severity: 'critical',
    asks: 'configuration',
    says: 'primary and standby have monitors with different intervals',
    source: 'Pacemaker Explained, monitoring promotable resources',
    judge: ({ cib }) =>
      failIfProblems(
        findMonitorProblems(cib),
        ...Object.values(findMonitors(cib))
          .flat()
          .map((op) => `every ${op['interval'] ?? ''}`),
      ),
    remedy:
      'pcs resource update RESOURCE op monitor interval=4s op monitor interval=3s role=Promoted (with pcs 0.10: role=Master)',
    repair: ({ view }) =>
      `cfha apply REGION.yaml; or without a region file: pcs resource update ${view.resource} op monitor interval=4s timeout=60s op monitor interval=3s timeout=60s role=${selectPromotedRoleName(view.featureSet)}`,
  },
  {
    code: 'OPERATION_STOP',
    severity: 'critical',
    asks: 'configuration',
    says: 'a node on which PostgreSQL does not stop is fenced',
    source: 'Pacemaker Explained, on-fail',
    judge: ({ cib }) =>
      failIfProblems(
        listUnfencedStops(cib).map((op) => `${op.name}: on-fail is ${op['on-fail'] ?? ''}`),
        'on-fail is neither ignore nor block',
      ),
    remedy: 'pcs resource update RESOURCE op stop interval=0s timeout=60s on-fail=fence',
    repair: (cib) =>
      listUnfencedStops(cib)
        .map(
          (op) =>
            `pcs resource update ${cib.view.resource} op ${op.name} interval=0s timeout=${readOperationTimeout(cib, op)} on-fail=${op.name === 'stop' ? 'fence' : 'restart'}`,
        )
        .join('; '),
  },
  {
    code: 'PARAMETERS_VALID',
    severity: 'critical',
    asks: 'configuration',
    says: 'every parameter of the PostgreSQL resource exists in its agent and has a valid value',
    source: 'docs/reference/parameters.md',
    judge: ({ cib }) =>
      failIfProblems(findParameterProblems(cib), `${String(Object.keys(cib.postgres.attributes).length)} parameters`),
    remedy: 'pcs resource update RESOURCE NAME=VALUE; see docs/reference/parameters.md',
  },
  {
    code: 'PARAMETERS_REPLICATION',
    severity: 'critical',
    asks: 'configuration',
    says: 'the PostgreSQL resource replicates: rep_mode is async or sync',
    source: 'docs/reference/parameters.md',
    judge: ({ cib }) =>
      passIf(
        /^(async|sync)$/.test(cib.postgres.attributes['rep_mode'] ?? ''),
        `rep_mode is ${cib.postgres.attributes['rep_mode'] ?? 'not set'}`,
      ),
    remedy: 'pcs resource update RESOURCE rep_mode=async',
  },
  {
    code: 'PARAMETERS_NODES',
    severity: 'critical',
    asks: 'configuration',
    says: 'node_list names every node of the cluster',
    source: 'a node that is not in node_list takes no part in the election of a new primary',
    judge: ({ cib }) => {
      const listed = (cib.postgres.attributes['node_list'] ?? '').toLowerCase().split(/\s+/);
      const missing = cib.view.nodes.filter(({ name }) => !listed.includes(name.toLowerCase()));
      return failIfProblems(
        missing.map(({ name }) => `${name} is not in node_list`),
        `node_list is ${listed.join(' ')}`,
      );
    },
    remedy: 'pcs resource update RESOURCE node_list="NODE NODE"',
    repair: ({ view }) =>
      `pcs resource update ${view.resource} node_list="${view.nodes.map(({ name }) => name).join(' ')}"`,
  },
  {
    code: 'PARAMETERS_SECRET',
    severity: 'warning',
    asks: 'configuration',
    says: 'no parameter of the PostgreSQL resource contains a password',
    source: 'every node stores the CIB on its disk',
    judge: ({ cib }) => {
      const {
        monitor_password: monitor,
        primary_conninfo_opt: conninfo = '',
        restore_command: restore = '',
      } = cib.postgres.attributes;
      return failIfProblems(
        [
          ...(monitor === undefined ? [] : ['monitor_password is set']),
          ...('password' in parseConninfoOrEmpty(conninfo) ? ['primary_conninfo_opt has password='] : []),
          ...(maskSecretForms(restore) !== restore
            ? ['restore_command seems to contain a secret, which is also visible in ps']
            : []),
        ],
        'no password was found',
      );
    },
    remedy:
      'write passfile= into primary_conninfo_opt; let restore_command call a program that reads the secret from a file; both files need mode 0600',
  },
  {
    code: 'RESTART_ON_PROMOTE',
    severity: 'warning',
    asks: 'configuration',
    says: 'a promotion starts a new timeline, so that the LSN at which two servers diverged is known',
    source:
      'docs/decisions/0004; observed with restart_on_promote=true: after a partition both servers had new rows, and the LSN of the divergence was unknown',
    judge: ({ cib }) => {
      const value = cib.postgres.attributes['restart_on_promote'];
      return passIf(
        parameterTypes.boolean.read(value ?? 'false') !== true,
        `restart_on_promote is ${value ?? 'not set, which means false'}`,
      );
    },
    remedy: 'pcs resource update RESOURCE restart_on_promote=false',
  },
  {
    code: 'STICKINESS',
    severity: 'warning',
    asks: 'configuration',
    says: 'the primary does not move back when its former node returns',
    source: 'CloudForms reference architecture; Pacemaker Explained, resource-stickiness',
    judge: ({ cib }) => {
      const value =
        cib.postgres.meta['resource-stickiness'] ??
        cib.cloneMeta['resource-stickiness'] ??
        cib.defaults['resource-stickiness'];
      return passIf((parseScore(value) ?? 0) > 0, `resource-stickiness is ${value ?? 'not set'}`);
    },
    remedy: 'pcs resource defaults update resource-stickiness=100',
  },
];

function listUnfencedStops({ postgres }: CibFacts): readonly PrimitiveOperation[] {
  return postgres.operations.filter(
    (op) => ['stop', 'demote'].includes(op.name) && ['ignore', 'block'].includes(op['on-fail'] ?? ''),
  );
}
