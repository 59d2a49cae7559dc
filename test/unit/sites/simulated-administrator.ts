// An administrator who knows only what `cfha sites status` prints, and does what it advises. Each command has its real
// refusals.
import { findOtherSite, siteNames, type SiteName } from '../../../sites/config/site-name.ts';
import type { Facts } from '../../../sites/rules/facts.ts';
import { decideCheckStart } from '../../../sites/rules/job-rules.ts';
import { summarizePairStatus, type PairStatus } from '../../../sites/rules/pair-status.ts';
import { findFailoverObstacle, findSwitchoverObstacle } from '../../../sites/rules/role-change.ts';
import { planPrimaryRole } from '../../../sites/rules/steps/shared.ts';
import { ServedWorld } from './simulated-services.ts';
import type { Site } from './simulated-terms.ts';

type Process<T = void> = Generator<number, T, void>;
type Command = 'start' | 'rejoin' | 'switchover' | 'failover';
type Advice = readonly [command: Command, on: SiteName];
type Statuses = Readonly<Record<SiteName, PairStatus>>;

/** Returns the command that the status of a site advises. No site is lost, so no advice for a lost site is taken. */
function readAdvice(here: SiteName, statuses: Statuses): Advice | undefined {
  const { todo } = statuses[here];
  const [, command, on] = /^cfha sites (rejoin|switchover|failover) on (first|second)/.exec(todo) ?? [];
  if (command !== undefined) return [command as Command, on as SiteName];
  const start = /^start the database (?:here|on (first|second))/.exec(todo);
  if (start !== null) return ['start', (start[1] as SiteName | undefined) ?? here];
  if (todo.includes('cfha sites rejoin on the site with the lower epoch'))
    return ['rejoin', statuses.first.here.epoch < statuses.second.here.epoch ? 'first' : 'second'];
  return todo.startsWith('neither site is the primary') ? ['failover', here] : undefined;
}

/**
 * Whether `cfha sites failover` proceeds. If its refusal advises a comparison of both databases, the administrator
 * accepts the loss.
 */
export function permitsFailover(facts: Facts): boolean {
  const refuse = (acceptLoss: boolean) => findFailoverObstacle(facts, { received: 0n, acceptLoss });
  return refuse(refuse(false)?.includes('compare both databases') === true) === undefined;
}

export class AdvisedWorld extends ServedWorld {
  /** Both sites must be on, and stay on. */
  protected *followAdvice(): Process {
    for (;;) {
      const statuses = { first: yield* this.status(this.sites.first), second: yield* this.status(this.sites.second) };
      const [advice] = siteNames.map((name) => readAdvice(name, statuses)).filter((one) => one !== undefined);
      if (advice !== undefined) yield* this.runAdvised(advice);
      yield 1000;
    }
  }

  protected *status(site: Site): Process<PairStatus> {
    const facts = yield* this.look(site);
    return summarizePairStatus(facts, { here: undefined, there: undefined, lag: 0n, seconds: undefined });
  }

  private *runAdvised([command, on]: Advice): Process {
    const [site, other] = [this.sites[on], this.sites[findOtherSite(on)]];
    yield* this.lock(site);
    const facts = yield* this.look(site);
    if (command === 'start') this.start(site, facts);
    else if (command === 'rejoin') this.rejoin(site, facts);
    else if (command === 'failover') yield* this.promoteIf(site, permitsFailover);
    else if (findSwitchoverObstacle(facts, 0n) === undefined) yield* this.switchOver(other, site);
    site.busy = false;
  }

  protected *lock(site: Site): Process {
    while (site.busy) yield 10;
    site.busy = true;
    yield* this.alone(site);
  }

  /** What the watch has under way has ended: the lock makes that certain. */
  protected *alone(site: Site): Process {
    while (site.working) yield 10;
  }

  /** Returns whether `cfha sites check-start` has agreed. */
  protected start(site: Site, facts: Facts): boolean {
    const starts = decideCheckStart(facts, '').steps.length > 0;
    if (starts && site.server === 'stopped') site.server = site.asStandby ? 'standby' : 'primary';
    return starts;
  }

  private *switchOver(from: Site, to: Site): Process {
    this.tally.switchovers += 1;
    yield* this.lock(from);
    yield* this.stopPrimary(from);
    // The command asks for the epoch for 30 s, and then starts the former primary again.
    for (const end = this.now + 30_000; this.now < end && to.server === 'standby';)
      yield* this.promoteIf(to, () => true);
    if (to.server === 'standby') from.server = 'primary';
  }

  /** The primary's part of a switchover. The caller has taken the lock, which this part releases. */
  protected *stopPrimary(site: Site): Process {
    yield* this.actAll(
      [
        { do: 'close gate', because: 'a change of roles' },
        { do: 'stop server' },
        { do: 'release lease', epoch: site.state.epoch },
      ],
      site,
    );
    site.busy = false;
  }

  /** Asks once for the next epoch, and promotes the site with it. Returns whether `permits` has accepted the facts. */
  protected *promoteIf(site: Site, permits: (facts: Facts) => boolean): Process<boolean> {
    const facts = yield* this.look(site);
    if (!permits(facts)) return false;
    const epoch = this.used.nextEpoch(facts);
    yield* this.actAll([...this.used.begins(epoch), ...planPrimaryRole(facts), { do: 'renew lease', epoch }], site);
    return true;
  }
}
