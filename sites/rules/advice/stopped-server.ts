// The advice for a site whose server does not run.
import { quoted } from '../../../lib/host/processes/shell.ts';
import { act, actIfLasting } from '../../../status/judge/finding.ts';
import { findOtherSite, siteNames, type SiteName } from '../../config/site-name.ts';
import { isEpochSuperseded } from '../../lease/majority.ts';
import { answersAsStandby, getOtherHostName, type Facts } from '../facts.ts';
import { startsThroughCheck } from '../host-files.ts';
import { warnOfRejoin } from '../loss/rejoin-warning.ts';
import { standstillSeconds } from '../recovery-wait.ts';
import { isOtherSiteRogue } from '../step-down.ts';
import { adviseRejoin, describeCost, getOwnHostName, holdsOtherSiteLease, type ActionHint } from './hint.ts';

/** `unit`: PostgreSQL's systemd service. */
const selectStartCommand = ({ reports }: Facts, site: SiteName, unit: string): string =>
  startsThroughCheck(site, reports !== undefined) ? 'cfha sites check-start' : `systemctl start ${quoted(unit)}`;

/**
 * For a stopped site beside a standby, as after an interrupted switchover. A start loses nothing. Unlike a failover, it
 * also works if the witnesses disagree about which site was the primary last.
 */
function hintBesideStandby(facts: Facts, start: string): ActionHint {
  const { reports, site, state, startsAs, hosts, other } = facts;
  const there = getOtherHostName(facts);
  return startsAs === 'nothing' || (reports !== undefined && isEpochSuperseded(reports, site, state.epoch))
    ? [
        answersAsStandby(other),
        `cfha sites failover on ${there}: it is a standby, and this site cannot be the primary`,
        act('cfha sites failover', there),
      ]
    : [
        answersAsStandby(other),
        `start the database here (${hosts[site]}: ${start}), because ${there} is a standby; if it cannot start, run cfha sites failover on ${there}, ${describeCost('this site')}`,
        act(start, hosts[site]),
      ];
}

/** If neither site answers, only witnesses can show which site was the primary last. */
function hintWithoutServers(facts: Facts, unit: string): ActionHint {
  const { hosts, site, reports, state, startsAs, isRewindInterrupted, isOtherRegion } = facts;
  const [here, there, start] = [hosts[site], getOtherHostName(facts), selectStartCommand(facts, site, unit)];
  const describeStart = (name: SiteName): string => `${hosts[name]}: ${selectStartCommand(facts, name, unit)}`;
  if (startsAs === 'nothing' || isRewindInterrupted === true)
    return [true, `bring ${there} back: ${here} has no usable data`];
  if (reports === undefined)
    return [
      true,
      `start the database of the site that was the primary last (${siteNames.map(describeStart).join('; ')})`,
    ];
  const cause = 'because the witnesses report no later primary';
  if (!isEpochSuperseded(reports, site, state.epoch))
    return [true, `start the database on ${here}, ${cause} (${describeStart(site)})`, act(start, here)];
  const how = isOtherRegion === true ? 'cfha status there' : describeStart(findOtherSite(site));
  return [
    true,
    `start the database on ${there}, ${cause} (${how}). If ${there} is lost, start the standby here (${describeStart(site)})`,
    // A host that runs reports by itself whether its server can start.
    reports.other === undefined ? act(start, here) : undefined,
  ];
}

/** Without witnesses, a former primary could admit clients again. */
const mayRestartByHand = ({ region, reports, startsAs }: Facts): boolean =>
  region === undefined && (reports !== undefined || startsAs === 'standby');

export function listStoppedServerHints(facts: Facts, unit = 'postgresql'): readonly ActionHint[] {
  const { server, other, hosts, site } = facts;
  if (server === 'starting')
    return [
      [
        true,
        `the database here is starting or stopping: if that lasts for ${standstillSeconds} s, check its log`,
        {
          kind: 'act if stalled',
          step: 'the start or stop of PostgreSQL',
          limit: standstillSeconds,
          action: `journalctl -u ${quoted(unit)}`,
          node: getOwnHostName(facts),
        },
      ],
    ];
  if (server !== 'stopped')
    return [
      [
        server === 'hung',
        'the database here runs, but does not answer: check its log',
        mayRestartByHand(facts) ? actIfLasting(`systemctl restart ${quoted(unit)}`, hosts[site]) : undefined,
      ],
    ];
  const start = selectStartCommand(facts, site, unit);
  return [
    hintBesideStandby(facts, start),
    [
      isOtherSiteRogue(facts),
      warnOfRejoin(
        `start the database here, because the witnesses name this site as the primary (${hosts[site]}: ${start}); then run cfha sites rejoin on ${getOtherHostName(facts)}, which was promoted outside cfha`,
      ),
      act(start, hosts[site]),
    ],
    [other.answers, warnOfRejoin(`cfha sites rejoin on ${hosts[site]}`), adviseRejoin(hosts[site])],
    [holdsOtherSiteLease(facts), `repair the link to ${getOtherHostName(facts)}, which holds the lease`],
    hintWithoutServers(facts, unit),
  ];
}
