// Checks of the region’s current state. The region must be healthy before a drill.
import { isTrue, parseRole } from '../../../lib/pacemaker/cib/values.ts';
import { attributes } from '../../../meta/attributes.ts';
import { passCheck, passIf, failIfProblems } from '../../../status/judge/configuration/check.ts';
import { findStalePromotions } from '../../../status/judge/cluster/timeline-records.ts';
import { findPrimaryNode, getAttribute, type View } from '../../../lib/pacemaker/cib/region-view.ts';
import { isFollowing } from '../../../lib/pacemaker/standbys.ts';
import type { RegionCheck } from '../facts.ts';

const statusCitation = 'SUSE’s cluster checker Trento; cfha status';

const consentKeys = ['acceptLoss', 'rejoinConsent'] as const;

type Consent = Readonly<{ node: string; key: (typeof consentKeys)[number]; value: string }>;

function listConsents(view: View): readonly Consent[] {
  return view.nodes.flatMap((node) =>
    consentKeys.flatMap((key) => {
      const value = getAttribute(view, node, key);
      return value === undefined ? [] : [{ node: node.name, key, value }];
    }),
  );
}

const formatDeletion = (node: string, attribute: string): string =>
  `crm_attribute --node=${node} --name=${attribute} --lifetime=reboot --delete`;

export const statusChecks: readonly RegionCheck[] = [
  {
    code: 'MAINTENANCE',
    severity: 'critical',
    asks: 'configuration',
    says: 'Pacemaker manages the PostgreSQL resource: no maintenance mode, pause or disabled resource',
    source: statusCitation,
    judge: ({ cib }) =>
      failIfProblems(
        [
          ...(cib.view.maintenance
            ? [
                cib.view.pause === undefined
                  ? 'maintenance-mode is true'
                  : `paused by ${cib.view.pause.by}: ${cib.view.pause.why}`,
              ]
            : []),
          ...[cib.postgres.meta, cib.cloneMeta].flatMap((meta) => [
            ...(isTrue(meta['is-managed'], true) ? [] : ['is-managed is false']),
            ...(isTrue(meta['maintenance']) ? ['maintenance is true'] : []),
            ...(['Stopped', 'Unpromoted'].includes(parseRole(meta['target-role']) ?? '')
              ? [`target-role is ${meta['target-role'] ?? ''}`]
              : []),
          ]),
        ],
        'Pacemaker manages the resource',
      ),
    remedy:
      'cfha resume, or pcs property set maintenance-mode=false; pcs resource manage CLONE; pcs resource enable CLONE, or cfha start after cfha stop',
  },
  {
    code: 'NODES_ONLINE',
    severity: 'critical',
    asks: 'status',
    says: 'every node is online and not in Pacemaker’s standby mode',
    source: statusCitation,
    judge: ({ cib }) =>
      failIfProblems(
        cib.view.nodes.flatMap(({ name, online, standby }) => [
          ...(online ? [] : [`${name} is offline`]),
          ...(standby ? [`${name} is in standby`] : []),
        ]),
        ...cib.view.nodes.map(({ name }) => `${name} is online`),
      ),
    remedy: 'pcs cluster start NODE; cfha unstandby NODE',
  },
  {
    code: 'PRIMARY',
    severity: 'critical',
    asks: 'status',
    says: 'exactly one node is promoted, and only that node has the status attribute PRI',
    source: 'docs/concepts/safety.md',
    judge: ({ cib: { view } }) => {
      const promoted = view.nodes.filter(({ role }) => role === 'Promoted');
      const claims = view.nodes.filter((node) => getAttribute(view, node, 'status') === 'PRI');
      const same = promoted.length === 1 && claims.length === 1 && promoted[0] === claims[0];
      return passIf(
        same,
        `promoted: ${promoted.map(({ name }) => name).join(', ') || 'none'}; reports PRI: ${claims.map(({ name }) => name).join(', ') || 'none'}`,
      );
    },
    remedy: 'run cfha status, and cfha explain on each node',
  },
  {
    code: 'TIMELINE_RECORDS',
    severity: 'critical',
    asks: 'status',
    says: 'no promotion that the agent has recorded in the CIB has a higher timeline than the primary',
    source:
      'docs/decisions/0013; such a record remains after an older backup was restored or a node was renamed, and the agent then stops the primary at Pacemaker’s next probe',
    judge: ({ cib: { view }, nodes }) => {
      const server = nodes.find(({ node }) => node === findPrimaryNode(view)?.name)?.server;
      const timeline =
        server === undefined || server.standby ? undefined : { timeline: server.timeline, system: server.systemId };
      return failIfProblems(
        findStalePromotions(view, timeline).map(({ says, todo }) => `${says}: ${todo}`),
        'no record is newer than the primary',
      );
    },
    remedy:
      'run the command at the end of each reported problem, if you accept losing the data that exist only on the recorded timeline',
  },
  {
    code: 'STANDBYS_STREAM',
    severity: 'critical',
    asks: 'status',
    says: 'every other node streams from the primary',
    source: 'docs/concepts/safety.md',
    judge: ({ cib: { view } }) =>
      failIfProblems(
        view.nodes
          .filter((node) => node !== findPrimaryNode(view) && !isFollowing(view, node))
          .map((node) => `${node.name}: ${getAttribute(view, node, 'dataStatus') ?? 'no data status'}`),
        ...view.nodes.map((node) => `${node.name}: ${getAttribute(view, node, 'dataStatus') ?? ''}`),
      ),
    remedy: 'run cfha status, which names the next step, and cfha explain on that node',
  },
  {
    code: 'FAILURES',
    severity: 'warning',
    asks: 'status',
    says: 'Pacemaker has recorded no failure of PostgreSQL',
    source: 'cfha status',
    judge: ({ cib }) =>
      failIfProblems(
        cib.view.nodes
          .filter(({ failures }) => failures > 0)
          .map(
            ({ name, failures, reason }) => `${name}: ${String(failures)}${reason === undefined ? '' : `, ${reason}`}`,
          ),
        'no failure is recorded',
      ),
    remedy: 'remove the cause; then cfha cleanup',
  },
  {
    code: 'VIP_PLACE',
    severity: 'critical',
    asks: 'status',
    says: 'the virtual IP is on the primary’s node',
    source: 'clients reach the primary by this address',
    judge: ({ cib: { view } }) =>
      view.vip === undefined
        ? { verdict: 'without object', evidence: ['there is no virtual IP in the cluster'] }
        : passIf(
            view.vip.on !== undefined && view.vip.on === findPrimaryNode(view)?.name,
            `the virtual IP is on ${view.vip.on ?? 'no node'}`,
          ),
    remedy: 'run pcs status; see the checks VIP_COLOCATION and VIP_AFTER_PROMOTE',
  },
  {
    code: 'FEED_REPAIR',
    severity: 'warning',
    asks: 'nodes',
    says: 'the feed’s repair service works on each node that has one',
    source: 'docs/sites/feed-operate.md#the-repair-service',
    judge: ({ nodes }) => {
      const services = nodes.flatMap(({ node, feedService }) => (feedService ? { node, ...feedService } : []));
      if (services.length === 0) return passCheck('no node has a repair service');
      return passIf(
        services.every(({ state }) => state === 'working'),
        services.map(({ node, says }) => `${node}: cfha-feed ${says}`).join('; '),
      );
    },
    remedy: 'read journalctl -u cfha-feed on that node, remove the cause, then run systemctl restart cfha-feed',
  },
  {
    code: 'WORDS_LEFT_OVER',
    severity: 'warning',
    asks: 'status',
    says: 'the node attributes hold no unused permission for a data loss or a rejoin, which an administrator gives with --accept-loss',
    source: 'docs/operate/day-two.md',
    judge: ({ cib: { view } }) =>
      failIfProblems(
        listConsents(view).map(({ node, key, value }) => `${node}: ${key} is ${value}`),
        'no such permission is recorded',
      ),
    remedy: consentKeys.map((key) => formatDeletion('NODE', attributes[key].name('RESOURCE'))).join('; '),
    repair: ({ view }) =>
      listConsents(view)
        .map(({ node, key }) => formatDeletion(node, attributes[key].name(view.resource)))
        .join('; '),
  },
];
