// Whether the network between the nodes loses packets. Corosync keeps its members through such a loss, but a failover
// then takes minutes. Corosync's links ping each other all the time, so their counters show the loss without further
// traffic. cmap_keys(7)
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { lossyLinksTopic } from '../../status/facts/topics/network.ts';
import { longRestMs, type Measurer } from '../measurer.ts';

type Pings = { readonly sent: number; readonly answered: number };

/**
 * One short interruption touches at most two periods. A period without any answer is an outage, which has its own
 * codes.
 */
const lossRule = { periods: 4, lossyPeriods: 3, share: 0.05 } as const;

function parsePings(statistics: string): ReadonlyMap<string, Pings> {
  const counters = [...statistics.matchAll(/^stats\.knet\.(node\d+\.link\d+)\.(\w+) .* (\d+)$/gm)];
  const read = (link: string, name: string): number => {
    const counter = counters.find((one) => one[1] === link && one[2] === name);
    if (counter === undefined) throw new OperationalError(`corosync-cmapctl shows no ${name} for ${link}`);
    return Number(counter[3]);
  };
  const links = [...new Set(counters.map(([, link = '']) => link))];
  return new Map(
    links.map((link) => [link, { sent: read(link, 'tx_ping_packets'), answered: read(link, 'rx_pong_packets') }]),
  );
}

function isLossy(samples: readonly Pings[]): boolean {
  const periods = samples.flatMap(({ sent, answered }, n) => {
    const before = samples[n - 1];
    return before === undefined ? [] : { sent: sent - before.sent, answered: answered - before.answered };
  });
  // A ping may still be on its way.
  const lost = periods.reduce((sum, { sent, answered }) => sum + sent - answered, -1);
  return (
    periods.filter(({ sent, answered }) => answered > 0 && answered < sent).length >= lossRule.lossyPeriods &&
    lost >= lossRule.share * periods.reduce((sum, { sent }) => sum + sent, 0)
  );
}

/**
 * Returns a function that takes Corosync's statistics, and gives the links that have kept losing pings over its last
 * calls.
 */
export function createLossCounter(): (statistics: string) => string[] {
  let links = new Map<string, readonly Pings[]>();
  return (statistics) => {
    const append = ([link, pings]: [string, Pings]) =>
      [link, [...(links.get(link) ?? []).slice(-lossRule.periods), pings]] as const;
    links = new Map([...parsePings(statistics)].map(append));
    return [...links].filter(([, samples]) => isLossy(samples)).map(([link]) => link);
  };
}

export function createPacketLossMeasurer(): Measurer<string[]> {
  const findLossyLinks = createLossCounter();
  return {
    topic: lossyLinksTopic,
    intervalMs: 3500,
    limitMs: 10_000,
    restMs: longRestMs,
    measure: async ({ exec }) => {
      const { code, stdout, stderr, failure } = await exec({
        argv: ['corosync-cmapctl', '-m', 'stats', 'stats.knet.node'],
        timeoutMs: 10_000,
      });
      // With another transport no key matches, and the command exits with 1 and no message.
      if (code !== 0 && (code !== 1 || stderr !== ''))
        throw new OperationalError(`corosync-cmapctl: ${failure ?? (stderr.trim() || `exit code ${String(code)}`)}`);
      return findLossyLinks(stdout);
    },
  };
}
