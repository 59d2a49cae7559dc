// Measures the round trips from each site to the other hosts of the pair. The hosts need neither cfha nor ICMP: the
// answer to a TCP connection takes one round trip, whether the port accepts or refuses.
import type { RegionSpec } from '../../../region/file/schema.ts';
import type { Hosts } from '../../../lib/host/hosts.ts';
import { timePortCommand } from '../../../lib/host/network/port-script.ts';
import { listWitnessNodes } from '../context.ts';

/** `to`: the name of a site, or the address of a witness. `ms`: undefined if no port answers. */
export type RoundTrip = { readonly from: string; readonly to: string; readonly ms: number | undefined };

/** With the arguments ADDRESS PORT…, prints the seconds of up to five connections to the first port that answers. */
const roundTripScript = `address=$1; shift
for port; do
  answered=
  for _ in 1 2 3 4 5; do
    said=$(LC_ALL=C timeout 3 ${timePortCommand} "$address" "$port" 2>&1) ||
      case $said in *refused*) ;; *) break ;; esac
    printf '%s\\n' "$said" | tail -n 1
    answered=yes
  done
  [ -z "$answered" ] || break
done`;

/** Load only ever adds time, so the fastest connection counts. */
export async function measureRoundTrip(
  { run }: Pick<Hosts, 'run'>,
  from: string,
  { address, ports }: { readonly address: string; readonly ports: readonly number[] },
): Promise<number | undefined> {
  const { stdout } = await run(from, {
    argv: ['sh', '-c', roundTripScript, 'round-trip', address, ...ports.map(String)],
    timeoutMs: 60_000,
  });
  const seconds = stdout.match(/^\d+\.\d{3}$/gm);
  return seconds === null ? undefined : Math.round(1000 * Math.min(...seconds.map(Number)));
}

export function measureRoundTrips(spec: RegionSpec, hosts: Pick<Hosts, 'run'>): Promise<readonly RoundTrip[]> {
  // sshd comes last, because it logs a connection without a login.
  const ports = [spec.pair?.witnesses?.port ?? spec.postgres.port, spec.ssh.port];
  const paths = spec.nodes.flatMap(({ name: from }) =>
    [...spec.nodes, ...listWitnessNodes(spec)].flatMap(({ name: to, address }) =>
      to === from ? [] : { from, to, address },
    ),
  );
  return Promise.all(
    paths.map(async ({ from, to, address }) => ({
      from,
      to,
      ms: await measureRoundTrip(hosts, from, { address, ports }),
    })),
  );
}
