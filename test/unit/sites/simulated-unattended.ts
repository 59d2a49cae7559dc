// A simulated pair with failover.rejoin and no administrator. Its primary meets one fault after the other. During each,
// a site must come to serve; after each, the pair must have a standby again.
import { between, pick } from '../../harness/random.ts';
import { ServedWorld } from './simulated-services.ts';
import { rules, type End, type Site } from './simulated-terms.ts';

export function playUnattended(seed: number, without?: 'rejoin' | 'extensions'): End {
  return new UnattendedWorld(seed, { ...rules, lying: 0, extends: without !== 'extensions' }).play(
    without !== 'rejoin',
  );
}

const faults = ['no votes', 'stopped watch', 'hung storage', 'crash', 'restarted watch'] as const;
type Fault = (typeof faults)[number];
const [rounds, faultMs, healingMs] = [3, 60_000, 25_000];

class UnattendedWorld extends ServedWorld {
  play(rejoins: boolean): End {
    Object.assign(this, { rejoins, calm: true, loss: 0, lateness: 0 });
    this.go(this.sites.first, this.suffer());
    this.run(rounds * (faultMs + healingMs) + healingMs + 1);
    return { violation: this.violation, served: this.isServing(), tally: this.tally };
  }

  private *suffer(): Generator<number, void, void> {
    yield healingMs;
    for (let round = 0; round < rounds; round++) {
      const fault = pick(this.random, faults);
      const primary = this.sites[this.sites.first.server === 'primary' ? 'first' : 'second'];
      this.cause(fault, primary);
      yield faultMs;
      const serves = ({ name, openUntil }: Site) => openUntil > this.now && !this.stalledAt.has(name);
      if (!Object.values(this.sites).some(serves)) this.violation = `no site serves after ${fault}`;
      this.voteless.clear();
      this.stalledAt.clear();
      primary.busy = false;
      yield healingMs;
      if (!Object.values(this.sites).some(({ server }) => server === 'standby'))
        this.violation = `no standby after ${fault}`;
    }
  }

  private cause(fault: Fault, site: Site): void {
    if (fault === 'no votes') this.voteless.add(site.name);
    else if (fault === 'hung storage') this.stalledAt.set(site.name, this.now);
    else if (fault === 'crash') this.killServer(site);
    else site.busy = true;
    if (fault === 'restarted watch')
      this.at(this.now + between(this.random, 1000, 15_000), () => {
        if (site.openUntil <= this.now) this.violation = 'a healthy primary has dropped its clients';
        site.busy = false;
      });
  }
}
