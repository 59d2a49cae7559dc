// The goal that Corosync's links return quickly after a stall. pcs changes a link only in a stopped cluster, although Corosync applies
// these options at a reload. So bootstrap edits corosync.conf itself.
import type { RegionContext } from '../../../context.ts';
import { calculateStallTimes, listLinkTimers } from '../../../inventory/corosync-timeouts.ts';
import { getHostFacts, type HostFacts } from '../../../look/facts.ts';
import type { Goal } from '../../goal.ts';
import { listNodeNames, listProblemsOnNodes } from '../nodes.ts';

/** Prints a corosync.conf in which the first `links` links have the `options`, which are words of the form NAME=VALUE. */
export const linkOptionsAwk = String.raw`function put(i) { for (i = 1; i < count; i += 2) print "        " word[i] ": " word[i + 1] }
BEGIN { count = split(options, word, /[ =]/); for (i = 1; i < count; i += 2) ours[word[i]] = 1 }
{ line = $0; gsub(/[ \t\r]/, "", line); split(line, pair, ":") }
line ~ /^[a-z_]+[{]$/ { path = path line; link = 0 }
path == "totem{interface{" {
  if (pair[1] in ours) next
  if (pair[1] ~ /^(link|ring)number$/) link = pair[2]
  if (line == "}") { put(); seen[link] = 1 }
}
path == "totem{" && line == "}" {
  for (n = 0; n < links; n++) if (!(n in seen)) { print "\n    interface {"; put(); print "        linknumber: " n "\n    }" }
}
line == "}" { sub(/[a-z_]+[{]$/, "", path) }
{ print }`;

// The nodes may have different timers for a while. So each node reloads at once, and an interrupted run leaves no file that is not loaded.
const setLinkOptionsScript = `file=/etc/corosync/corosync.conf
cp -p "$file" "$file.cfha-new"
awk -v links="$1" -v options="$2" "$3" "$file" >"$file.cfha-new"
sync "$file.cfha-new"; mv -f "$file.cfha-new" "$file"
corosync-cfgtool -R`;

const listLinks = ({ corosync }: HostFacts): readonly string[] =>
  corosync?.nodes.some(({ second }) => second !== undefined) === true ? ['0', '1'] : ['0'];

export function buildLinkTimersGoal(context: RegionContext): Goal {
  const all = listNodeNames(context);
  const timers = Object.entries(listLinkTimers(context.spec)).map(([name, value]) => [`knet_${name}`, value] as const);
  const options = timers.map((pair) => pair.join('=')).join(' ');
  const listProblems = (host: HostFacts): string[] =>
    (host.corosync?.lacksKnet === true ? [] : listLinks(host))
      .filter((link) => timers.some(([name, value]) => host.corosync?.links?.[link]?.[name] !== value))
      .map((link) => `link ${link} lacks ${options}`);
  return {
    id: 'cluster/link-timers',
    title: `Corosync’s links have the timers for a stall of ${String(calculateStallTimes(context.spec).survived)} s`,
    lacks: (facts) => listProblemsOnNodes(all, facts, listProblems),
    isOffer: () => true,
    commands: (facts) =>
      all
        .filter((name) => listProblems(getHostFacts(facts, name)).length > 0)
        .map((on) => {
          const links = String(listLinks(getHostFacts(facts, on)).length);
          const run = ['sh', '-euc', setLinkOptionsScript, 'link-timers', links, options, linkOptionsAwk] as const;
          return { on, summary: 'set the timers of Corosync’s links', run };
        }),
  };
}
