// The history of each ending: its entries, their causes, and phases that add up to the gap of a client.
import { playEnding, type Ending } from '../../../harness/endings/ending.ts';
import { noteRow } from '../../../harness/endings/play.ts';
import { isPromotionSince, parseLines, type Entry } from '../../../harness/endings/history-entries.ts';
import { getPath, type Monitored } from '../../../harness/region/kinds/monitored.ts';
import { sqlOn } from '../../../harness/region/several.ts';
import { expect, untilFits } from '../../../harness/waiting.ts';
import { limitTime } from '../../../harness/suite/time-limits.ts';

/** `promotions`: all promotions in their order. `other`: an entry of another kind that must exist. */
type Expectation = Readonly<{ promotions?: readonly RegExp[]; other?: RegExp }>;

const requested = /^switchover: an administrator requested/;
const stopped = /^(restart|switchover): Pacemaker was stopped on|^start: the region was shut down/;
const [failed, lost] = [/^failover: PostgreSQL failed on/, /^failover: .* was lost/];
const cloned = { other: /^rejoin CLONING/ };

/**
 * By the name of the ending. Pacemaker does not see a restart in maintenance mode, and the end of a standby changes no
 * role.
 */
const expectations: Readonly<Record<string, Expectation>> = {
  'cfha switchover': { promotions: [requested] },
  'cfha switchover, 10 times': { promotions: Array.from({ length: 10 }, () => requested) },
  'cfha switchover is cancelled: the standby does not receive the end of the WAL': {
    promotions: [/^restart: an administrator requested/],
  },
  'the standby’s node is stopped and started': {},
  'the primary’s node is stopped and started': { promotions: [/^switchover: Pacemaker was stopped on/] },
  'both nodes are stopped, the standby first': { promotions: [/^restart: Pacemaker was stopped on/] },
  'both nodes are stopped, the primary first': { promotions: [stopped, stopped] },
  'pcs cluster stop --all, start --all': { promotions: [stopped] },
  'both servers are rebooted': { promotions: [stopped] },
  'the resource is disabled and enabled': { promotions: [/^(restart|switchover): .* was demoted/] },
  'the primary’s node is put into standby and back': { promotions: [requested] },
  'the primary’s node is banned and cleared': { promotions: [/^switchover: .* was demoted/] },
  'PostgreSQL is restarted in maintenance mode': {},
  'both are restarted one by one, as for a minor upgrade': { promotions: [requested] },
  'the primary’s postmaster is killed': { promotions: [failed] },
  'the primary’s postmaster is frozen': { promotions: [failed] },
  'the primary’s plug is pulled': { promotions: [lost] },
  'the primary’s network is cut and healed': { promotions: [lost] },
  'the former primary has diverged': { promotions: [lost], other: /^rejoin REWINDING/ },
  'the former primary has diverged, and rejoin=manual': { promotions: [lost], other: /^refusal DIVERGED/ },
  'the standby is down for longer than the primary retains WAL': cloned,
  'the standby runs, and the primary has removed WAL that it needs': cloned,
  'the standby is down for longer than its slot may retain WAL': cloned,
  'the standby loses its power during a base backup': { other: /^fencing/ },
  'the standby’s data directory is emptied': cloned,
  'the standby has the data of another system': { other: /^refusal FOREIGN_DATA/ },
  'cfha rejoin --clone of a standby': cloned,
  'the standby’s base backup takes longer than the timeout of start': cloned,
  'the disk of the standby is full': {},
  'the disk of the primary is full': { promotions: [requested, failed] },
};

/**
 * Plays the ending, and returns the entries from its disruption to its recovery, with the longest gap of the client.
 */
async function readEntries(region: Monitored, ending: Ending) {
  // A change of parameters before and after the ending may exchange the roles.
  const times = { since: '', until: '' };
  const row = await playEnding(region, {
    ...ending,
    disrupt: (...words) => ((times.since = new Date().toISOString()), ending.disrupt(...words)),
    onEnd: () => (times.until = new Date().toISOString()),
  });
  const { client, wrong } = noteRow(region, row);
  expect(client !== undefined && wrong.length === 0, wrong.join('\n'));
  // Some endings limit the WAL, which the status reports as a drift.
  for (const node of region.nodes) await sqlOn(region, node, 'alter system reset all; select pg_reload_conf()');
  const printed = await region.must('admin', [region.cfha, 'history', region.region.path, '--json']);
  const entries = parseLines(printed).filter(({ at }) => at >= times.since && at <= times.until);
  // An entry begins at the last commit that the new primary received, so lost inserts count as part of the gap.
  return { entries, since: times.since, gap: client.longestGapInTable };
}

const formatEntry = ({ event, cause, code }: Entry): string => `${[event, code].filter(Boolean).join(' ')}: ${cause}`;

export async function playAndCheckHistory(region: Monitored, ending: Ending): Promise<void> {
  const expectation = expectations[ending.name];
  expect(expectation !== undefined, 'the ending has no expectation');
  const { promotions: expected = [], other } = expectation;
  const { entries, since, gap } = await readEntries(region, ending);
  for (const entry of entries)
    region.say(
      `     ${formatEntry(entry).slice(0, 100)}  ${entry.phases.map((one) => `${one.phase} ${one.took_ms}`).join(', ')}`,
    );
  const promotions = entries.filter(isPromotionSince(since));
  const causes = promotions.map(formatEntry);
  expect(
    causes.length === expected.length && expected.every((pattern, n) => pattern.test(causes[n] ?? '')),
    `expected the promotions ${expected.join(' ')}`,
  );
  expect(other === undefined || entries.map(formatEntry).some((text) => other.test(text)), `expected ${String(other)}`);
  const last = promotions.at(-1);
  if (last === undefined) return;
  const served = async () => JSON.parse(await getPath(region, last.node, '/events')) as Entry[];
  await untilFits('the endpoint has the entry', served, (all) =>
    all.filter(isPromotionSince(since)).some(({ event }) => event === last.event),
  );
  const difference = Math.max(...promotions.map((one) => one.duration_ms)) / 1000 - gap;
  region.say(`     the longest entry lasts ${difference.toFixed(2)} s more than the client's longest gap`);
  expect(Math.max(...promotions.map(sumPhasesWithoutPrimary)) <= gap + 0.5, 'the phases outlast the gap');
  expect(Math.abs(difference) <= limitTime(0.5), 'the client’s return does not coincide with the last phase');
}

/** No client can write during these phases, however slow the machine is. Returns seconds. */
const sumPhasesWithoutPrimary = ({ phases }: Entry): number =>
  phases
    .filter(({ phase }) => phase !== 'promoted' && phase !== 'address')
    .reduce((sum, one) => sum + one.took_ms / 1000, 0);
