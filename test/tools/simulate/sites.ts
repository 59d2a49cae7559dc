// node test/tools/simulate/sites.ts: many histories of a simulated pair, counted; or the first that breaks a rule, for
// rules that are known to.
import { parseArgs } from 'node:util';
import { playRegions } from '../../unit/sites/region/simulated-regions.ts';
import { play } from '../../unit/sites/simulated-pair.ts';
import { rules, variants } from '../../unit/sites/simulated-terms.ts';
import { playCommits } from '../../unit/sites/simulated-commits.ts';
import { playLosses } from '../../unit/sites/simulated-losses.ts';
import { playUnattended } from '../../unit/sites/simulated-unattended.ts';

const usage = `node test/tools/simulate/sites.ts [--histories N] [--from SEED] [--seconds N] [--rules NAME] [--regions | --commits | --unattended | --losses] [--first]

Plays the rules of the pair of sites against faults and lies; ends with 1 if a rule was broken, or if no site serves at the end.
--first ends at the first broken rule.
--regions: one or both sites are regions; these histories last 120 s, and use our rules.
--commits: clients commit, while rule sets are flushed, the stream fails and the primary refuses checks; with our rules.
--losses: a site and perhaps witnesses never return, and the administrator follows the survivor's status; with our rules.
--unattended: a pair with failover.rejoin heals without an administrator; with our rules.
${Object.entries(variants)
  .map(([name, { what }]) => `  --rules ${name.padEnd(20)}${what}`)
  .join('\n')}
`;

const options = {
  histories: { type: 'string', default: '1000' },
  from: { type: 'string', default: '1' },
  seconds: { type: 'string', default: '120' },
  rules: { type: 'string', default: 'ours' },
  regions: { type: 'boolean', default: false },
  commits: { type: 'boolean', default: false },
  unattended: { type: 'boolean', default: false },
  losses: { type: 'boolean', default: false },
  first: { type: 'boolean', default: false },
  help: { type: 'boolean', default: false },
} as const;

type Tally = Readonly<Record<string, number>>;
type Found = { readonly broken: readonly string[]; readonly unserved: readonly number[]; readonly tally: Tally };
type PlayHistory = (seed: number) => Readonly<{ violation: string | undefined; served: boolean; tally: Tally }>;

function playAll(playHistory: PlayHistory, wanted: { from: number; histories: number; first: boolean }): Found {
  const tally: Record<string, number> = {};
  const [broken, unserved]: [string[], number[]] = [[], []];
  for (let seed = wanted.from; seed < wanted.from + wanted.histories; seed++) {
    const end = playHistory(seed);
    for (const [key, count] of Object.entries(end.tally)) tally[key] = (tally[key] ?? 0) + count;
    if (end.violation !== undefined) broken.push(`seed ${seed}: ${end.violation}`);
    else if (!end.served) unserved.push(seed);
    if (wanted.first && broken.length > 0) break;
  }
  return { broken, unserved, tally };
}

const { values } = parseArgs({ options });
const [from, histories, seconds] = [values.from, values.histories, values.seconds].map(Number);
const wrong = [from, histories, seconds].some((n) => n === undefined || !Number.isSafeInteger(n) || n < 0);
if (values.help || wrong || !Object.hasOwn(variants, values.rules)) {
  process.stdout.write(usage);
  process.exitCode = values.help ? 0 : 2;
} else {
  const startMs = performance.now();
  const used = { ...rules, ...variants[values.rules]?.rules };
  const worlds = { regions: playRegions, commits: playCommits, unattended: playUnattended, losses: playLosses };
  const world = (['regions', 'commits', 'unattended', 'losses'] as const).find((name) => values[name]);
  const playHistory: PlayHistory = world === undefined ? (seed) => play(seed, seconds ?? 120, used) : worlds[world];
  const found = playAll(playHistory, {
    from: from ?? 1,
    histories: histories ?? 1,
    first: values.first,
  });
  const took = ((performance.now() - startMs) / 1000).toFixed(0);
  process.stdout
    .write(`${values.rules}: ${values.histories} histories of ${values.seconds} s from ${values.from}, in ${took} s
${Object.entries(found.tally)
  .map(([what, n]) => `  ${what} ${n}`)
  .join('\n')}
  without a serving site at the end: ${found.unserved.length}${found.unserved.length === 0 ? '' : `, seeds ${found.unserved.slice(0, 10).join(' ')}`}
broken: ${found.broken.length}
${found.broken.slice(0, 10).join('\n')}
`);
  process.exitCode = found.broken.length + found.unserved.length === 0 ? 0 : 1;
}
