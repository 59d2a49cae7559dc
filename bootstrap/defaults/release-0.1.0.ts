// The defaults that changed between the releases 0.1.0 and 1.0.0.
import { getOwn } from '../../lib/own-property.ts';
import { healthHbaLine, healthRole } from '../../lib/postgres/server/health-role.ts';
import { listRegionRules } from '../../region/access/region-rules.ts';
import { formatRegionMarkerLine } from '../server/server-settings.ts';
import { listCorosyncTimeouts } from '../../region/inventory/corosync-timeouts.ts';
import { firewallScriptPath } from '../../region/inventory/paths.ts';
import { listStartProperties } from '../cluster/cib/desired-configuration.ts';
import { listAgentParameters } from '../../region/file/schema.ts';
import { formatFormerFirewallScript } from './firewall-0.1.0.ts';
import { withoutWorkAhead } from './release-1.0.0.ts';
import { renewFiles, type ChangedDefault, type EarlierRelease } from './release.ts';
import { formerHeader, toFormerText } from './texts-0.1.0.ts';
import { toFormerFirewallText } from './release-1.2.0.ts';
import { toFormerRoutes } from './release-1.3.0.ts';

const rewordFiles: ChangedDefault = (host, { spec, serverFiles, archiveFiles, firewallFiles, routeFiles }) =>
  renewFiles(
    host,
    [serverFiles, archiveFiles, firewallFiles, ...Object.values(routeFiles)].flatMap((files) => files ?? []),
    ({ path, content }) =>
      path === firewallScriptPath
        ? formatFormerFirewallScript(spec)
        : toFormerText(toFormerRoutes(withoutWorkAhead(toFormerFirewallText({ path, content }, spec), spec))),
  );

const markAccessRules: ChangedDefault = ({ access }, { spec, passwords, accessFile }) => {
  const rules = listRegionRules(spec, passwords.access).flatMap(({ text }) => (text === healthHbaLine ? [] : text));
  const former = [formatRegionMarkerLine(spec), formerHeader, '# TYPE  DATABASE  USER  ADDRESS  METHOD', ...rules, ''];
  return [...new Set(access?.split('\n'))].join('\n') === former.join('\n') ? { access: accessFile.content } : {};
};

const addHealthRole: ChangedDefault = ({ server }, { spec }) =>
  server.state === 'primary' && spec.monitoring === undefined
    ? { server: { ...server, roles: { [healthRole]: '', ...server.roles } } }
    : {};

const setConsensus: ChangedDefault = ({ corosync }, { spec }) => {
  const { consensus } = listCorosyncTimeouts(spec);
  if (corosync === undefined || consensus === undefined || corosync.consensus !== undefined) return {};
  return spec.cluster.failover === 'normal' ? { corosync: { ...corosync, consensus } } : {};
};

const setDeadtime: ChangedDefault = ({ cluster }, { spec }) => {
  if (cluster === undefined) return {};
  const properties = { ...listStartProperties(spec), ...cluster.configuration.properties };
  return { cluster: { ...cluster, configuration: { ...cluster.configuration, properties } } };
};

const requireScram: ChangedDefault = ({ cluster }, { spec }) => {
  const id = spec.cluster.resources.postgresql;
  const resource = getOwn(cluster?.configuration.resources, id);
  if (cluster === undefined || resource === undefined || 'password_auth' in listAgentParameters(spec)) return {};
  const attributes = { password_auth: 'scram-sha-256', ...resource.attributes };
  const resources = { ...cluster.configuration.resources, [id]: { ...resource, attributes } };
  return { cluster: { ...cluster, configuration: { ...cluster.configuration, resources } } };
};

export const release010: EarlierRelease = {
  hasBuilt: ({ hosts }) => Object.values(hosts).every(({ access }) => access?.includes(formerHeader) === true),
  unknownGoals: [],
  changedDefaults: [rewordFiles, markAccessRules, addHealthRole, setConsensus, setDeadtime, requireScram],
};
