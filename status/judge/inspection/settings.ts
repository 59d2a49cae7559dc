// Judges PostgreSQL's settings and access rules, on each node and between the nodes. Pure.
import { maskSecretForms } from '../../../lib/host/secrets/forms.ts';
import { findNode } from '../../../lib/pacemaker/cib/region-view.ts';
import { parseDurationSeconds } from '../../../lib/pacemaker/cib/values.ts';
import { isSameNode } from '../../../lib/pacemaker/node-name.ts';
import { getReplayDelaySeconds } from '../../../lib/pacemaker/node-roles.ts';
import { standbyLimitNames } from '../../../lib/postgres/settings/standby-limits.ts';
import { isOwnAgent } from '../../../meta/agent-names.ts';
import { readOperationTimeout } from '../../facts/cib-queries.ts';
import { equalSettings, type InspectedSetting } from '../../facts/inspection.ts';
import { act, type Remedy } from '../finding.ts';
import { listRestartObstacles } from '../servers/fitness.ts';
import { describeDifference, report, reportOn, type Findings, type Inspection, type ServingHost } from './finding.ts';

function adviseRestartWith(assignment: string): Remedy {
  return act(
    `correct the region file if it has this setting; otherwise, in psql on every node: alter system set ${assignment}; then cfha restart NODE, the standbys first`,
  );
}

/** The status reports the errors that a running server shows in its files. */
export function findRefusedConfigurations(inspection: Inspection): Findings {
  const { hosts = [], members } = inspection;
  return hosts.flatMap(({ node, trialStart: { state, because } }): Findings => {
    if (state === 'accepted') return [];
    if (state === 'untested') {
      const todo = act('repair what prevents the trial start', node);
      return [{ code: 'NOT_MEASURED', node, answer: 'unknown', says: `no trial start on ${node}: ${because}`, todo }];
    }
    const member = members.find(({ name }) => isSameNode(name, node));
    if (listRestartObstacles(inspection, member).some(({ afterRestart }) => afterRestart === 'broken')) return [];
    return reportOn(node, 'CONFIGURATION_REFUSED', `PostgreSQL would not start: ${because}`);
  });
}

/** A server needs a WAL sender for each other node, and two for a base backup. */
export function findUnfitSettings({ serving = [], view }: Inspection): Findings {
  return serving.flatMap(({ node, server: { settings } }) => {
    const unfit = (name: InspectedSetting, todo: Remedy): Findings[number] => ({
      code: 'SETTINGS_UNFIT',
      node,
      says: `on ${node}, ${name} is ${settings[name] ?? ''}, which does not suit its replication`,
      todo,
    });
    const findings = [];
    if (settings.wal_level === 'minimal') findings.push(unfit('wal_level', adviseRestartWith('wal_level = replica')));
    if (settings.hot_standby === 'off') findings.push(unfit('hot_standby', adviseRestartWith('hot_standby = on')));
    if (Number(settings.max_wal_senders) <= view.nodes.length)
      findings.push(unfit('max_wal_senders', adviseRestartWith('max_wal_senders = 10')));
    // The status reports a reader that lacks its delay.
    if (Number(settings.recovery_min_apply_delay) > 0 && getReplayDelaySeconds(findNode(view, node)) === 0)
      findings.push(unfit('recovery_min_apply_delay', act('remove it from the configuration files, and reload', node)));
    return findings;
  });
}

export function findDifferentSettings({ serving = [], view }: Inspection): Findings {
  const primary = serving.find(({ server }) => !server.isStandby);
  // A delayed reader needs a former, higher limit for the WAL that it has yet to replay.
  const keepsHigherLimit = ({ node, server }: ServingHost, name: InspectedSetting): boolean =>
    standbyLimitNames.some((limit) => limit === name) &&
    getReplayDelaySeconds(findNode(view, node)) > 0 &&
    Number(server.settings[name]) > Number(primary?.server.settings[name]);
  return equalSettings.flatMap((name) => {
    const compared = serving.filter((host) => !keepsHigherLimit(host, name));
    const found = describeDifference(compared, ({ server }) => server.settings[name] ?? '');
    return found === undefined ? [] : report('SETTINGS_DIFFER', `${name} is ${maskSecretForms(found)}`);
  });
}

export function findOutrankingLines({ serving = [] }: Inspection): Findings {
  return serving.flatMap(({ node, server }) =>
    server.outranking.flatMap((line) => reportOn(node, 'SETTINGS_OVERRULED', `${line} overrides the agent’s value`)),
  );
}

export function findUnrewindableServers({ serving = [] }: Inspection): Findings {
  const todo = adviseRestartWith('wal_log_hints = on');
  return serving
    .filter(({ server: { settings } }) => settings.data_checksums !== 'on' && settings.wal_log_hints !== 'on')
    .flatMap(({ node }) => reportOn(node, 'REWIND_IMPOSSIBLE', 'neither checksums nor wal_log_hints are on', todo));
}

/** A third of the speed that was measured in tests, to allow for slow disks. */
const replayMegabytesPerSecond = 32;

/** cfha's agent lets a recovery continue while it advances. */
export function findLongRecoveries({ serving = [], cib }: Inspection): Findings {
  const { id, agent, operations } = cib.postgres;
  if (isOwnAgent(agent)) return [];
  const start = operations.find(({ name }) => name === 'start');
  const allowed = parseDurationSeconds(readOperationTimeout(cib, start)) ?? 0;
  return serving.flatMap(({ node, server: { settings } }) => {
    // Recovery replays up to max_wal_size since the last complete checkpoint, and half of that for the unfinished one.
    const megabytes = Number(settings.max_wal_size);
    const needed = Math.ceil((1.5 * megabytes) / replayMegabytesPerSecond);
    if (needed <= allowed) return [];
    const says = `a recovery can take ${needed} s with max_wal_size ${megabytes} MB, but the start timeout is ${allowed} s`;
    const todo = act(`pcs resource update ${id} op start timeout=${needed}s; or lower max_wal_size`);
    return reportOn(node, 'RECOVERY_OUTLASTS_START', says, todo);
  });
}

const methodRisks = {
  md5: 'accepts md5, whose hash can be cracked',
  password: 'makes clients send the password in clear text',
  trust: 'admits other hosts without a password',
} as const;

export function findWeakAccess({ serving = [] }: Inspection): Findings {
  return serving.flatMap(({ node, server: { weakRoles, weakRules } }) => {
    const weaknesses = weakRules.map(({ line, method }) => `${line} ${methodRisks[method]}`);
    if (weakRoles.length > 0)
      weaknesses.push(`these roles have an md5 hash, and cannot log in with SCRAM: ${weakRoles.join(', ')}`);
    return weaknesses.flatMap((says) => reportOn(node, 'ACCESS_WEAK', says));
  });
}
