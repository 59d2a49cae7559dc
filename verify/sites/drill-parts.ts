// The types, steps and refusals that the drills of a pair of sites share.
import { getOwn } from '../../lib/own-property.ts';
import type { Drill, DrillStep } from '../drills/drill.ts';
import { acceptsWrites, type ObservedSite } from './observation.ts';

/**
 * The fence device that switches the sites' machines off and on. `attributes`: the fence agent's options, including the
 * password. `hosts`: the name of each site's machine in the device.
 */
export type PairFenceDevice = {
  readonly agent: string;
  readonly attributes: Readonly<Record<string, string>>;
  readonly hosts: Readonly<Record<string, string>>;
};

/**
 * The roles and settings of a healthy pair before a drill. `service`, `user` and `data`: PostgreSQL's systemd unit,
 * user and data directory.
 */
export type PairBaseline = {
  readonly primary: string;
  readonly standby: string;
  readonly hasWitnesses: boolean;
  /** True with `failover.automatic: false`: the standby is promoted only on an administrator's command. */
  readonly needsConfirmation?: boolean;
  readonly service: string;
  readonly user: string;
  readonly data: string;
  readonly addresses: Readonly<Record<string, string>>;
  /** Always asynchronous: the primary does not wait for the standby. */
  readonly mode: 'async';
  /** How long the standby's health checks of the primary must fail before the standby is promoted. */
  readonly failoverSeconds: number;
  readonly sshPort: number;
  /** True if cfha runs on one of the two sites. */
  readonly runsOnSite: boolean;
  readonly fencing: PairFenceDevice | undefined;
};

export type PairDrill = Drill<PairBaseline, ObservedSite>;
export type PairStep = DrillStep<ObservedSite>;

export const buildPromotionWaitStep = ({ standby, failoverSeconds }: PairBaseline): PairStep => ({
  do: 'wait',
  says: `${standby} is promoted`,
  seconds: failoverSeconds + 60,
  until: ({ states }) => acceptsWrites(getOwn(states, standby)),
});

export const refuseWithoutAutomaticFailover = ({ needsConfirmation }: PairBaseline): string | undefined =>
  needsConfirmation === true ? 'failover.automatic is false, so the standby would not be promoted' : undefined;

/** The name of the nftables table in which a drill blocks traffic. */
export const firewallTable = 'cfha_verify';

/**
 * Returns a refusal if cfha, and therefore the drill's client, runs on a site. The sites' gates never block such a
 * client, so the client cannot test them. The client would also go down together with its site.
 */
export const refuseIfRunningOnSite = ({ runsOnSite }: PairBaseline): string | undefined =>
  runsOnSite
    ? 'a client on a site passes both gates (the sites’ packet filters), so it cannot measure this drill: run cfha on a third host'
    : undefined;
