// The goal that Corosync's links return quickly after a stall. pcs changes a link only in a stopped cluster, although
// Corosync applies these options at a reload. So bootstrap edits corosync.conf itself.
import type { RegionContext } from '../../../context.ts';
import { calculateStallTimes, listLinkTimers } from '../../../../region/inventory/corosync-timeouts.ts';
import type { HostFacts } from '../../../look/facts.ts';
import type { Command, Goal } from '../../goal.ts';
import { requireOnEachNode } from '../nodes.ts';
import { editFileFunctions } from '../../../../lib/host/system-files/foreign-file.ts';
import { getOwn } from '../../../../lib/own-property.ts';

/**
 * Prints a corosync.conf in which the first `links` links have the `options`, which are words of the form NAME=VALUE.
 */
export const linkOptionsAwk = String.raw`function put(i) { for (i = 1; i < count; i += 2) print "        " word[i] ": " word[i + 1] cr }
BEGIN { count = split(options, word, /[ =]/); for (i = 1; i < count; i += 2) ours[word[i]] = 1 }
{ cr = /\r$/ ? "\r" : ""; line = $0; gsub(/[ \t\r]/, "", line); split(line, pair, ":") }
line ~ /^[^#].*[{]$/ { sub(/:+[{]/, "{", line); path = path line; link = 0 }
path == "totem{interface{" {
  if (pair[1] in ours) next
  if (pair[1] ~ /^(link|ring)number$/) link = pair[2] + 0
  if (line == "}") { put(); seen[link] = 1 }
}
path == "totem{" && line == "}" {
  for (n = 0; n < links; n++) if (!(n in seen)) { print cr "\n    interface {" cr; put(); print "        linknumber: " n cr "\n    }" cr; seen[n] = 1 }
}
line == "}" { sub(/[^{]+[{]$/, "", path) }
{ print }`;

// The nodes may have different timers for a while. So each node reloads at once, and an interrupted run leaves no file
// that is not loaded. The test gets its own logging, because it would write into the log of the running Corosync that
// Corosync exits.
const setLinkOptionsScript = `${editFileFunctions}set_options() {
  awk -v links="$1" -v options="$2" "$3"
  printf 'logging {\\nto_stderr: yes\\nto_syslog: no\\nto_logfile: no\\n}\\n' | cat -- "$draft" - | corosync -t -c /dev/stdin >&2 ||
    { echo 'Corosync refuses the new corosync.conf, so the old one stays' >&2; exit 1; }
}
edit_file /etc/corosync/corosync.conf set_options "$@"
corosync-cfgtool -R`;

export function setLinkOptionsArgv(links: number, options: string): Command['run'] {
  return ['sh', '-euc', setLinkOptionsScript, 'link-timers', String(links), options, linkOptionsAwk];
}

const listLinks = ({ corosync }: HostFacts): readonly string[] =>
  corosync?.nodes.some(({ second }) => second !== undefined) === true ? ['0', '1'] : ['0'];

export function buildLinkTimersGoal(context: RegionContext): Goal {
  const timers = Object.entries(listLinkTimers(context.spec)).map(([name, value]) => [`knet_${name}`, value] as const);
  const options = timers.map((pair) => pair.join('=')).join(' ');
  const listProblems = (host: HostFacts): string[] =>
    (host.corosync?.lacksKnet === true ? [] : listLinks(host))
      .filter((link) => timers.some(([name, value]) => getOwn(host.corosync?.links, link)?.[name] !== value))
      .map((link) => `link ${link} lacks ${options}`);
  return {
    id: 'cluster/link-timers',
    title: `Corosync’s links have the timers for a stall of ${String(calculateStallTimes(context.spec).survived)} s`,
    ...requireOnEachNode(context, listProblems, (host, on) => [
      { on, summary: 'set the timers of Corosync’s links', run: setLinkOptionsArgv(listLinks(host).length, options) },
    ]),
  };
}
