// One condition of health, and its verdict. Pure.
import { getOwn } from '../../lib/own-property.ts';
import { findMaxAgeSeconds, readEntries, type Topic } from '../facts/topic.ts';
import { isUnknown, type AnyFinding, type Problem, type Warning } from './finding.ts';
import { readValue, type Member, type Servers } from './servers/members.ts';

/** What a broken condition harms. `upkeep`: nothing yet. */
export type Effect = 'writing' | 'loss' | 'failover' | 'upkeep';

/** `critical`: a failover would fail or lose data. `warning`: it might. `advice` lets `cfha verify` pass. */
export const severities = ['critical', 'warning', 'advice'] as const;

export type Severity = (typeof severities)[number];

export type Condition<Facts, Found> = {
  /** Part of the interface: `cfha status --json` and a metric have it. */
  readonly name: string;
  readonly find: (facts: Facts) => readonly Found[];
  /** The facts without which the lack of a finding proves nothing. */
  readonly needs?: readonly (keyof Facts)[];
  /** The measurement on which the condition rests, and who makes it; by default every member that is online. */
  readonly topic?: Topic<unknown>;
  readonly of?: Member['role'];
  /** Only for a condition that the plain status leaves out. That of the others follows from their findings. */
  readonly severity?: Severity;
};

export type Verdict<Found = Problem | Warning> = {
  readonly name: string;
  readonly effect: Effect;
  readonly state: 'holds' | 'broken' | 'unknown';
  /** The greatest age that the evidence can have; undefined if that is unknown. */
  readonly maxAgeSeconds: number | undefined;
  readonly findings: readonly Found[];
};

/** Returns the condition with further findings, about the measurements that it lacks. */
export function addDoubts<Facts, Found>(
  condition: Condition<NoInfer<Facts>, NoInfer<Found>>,
  doubt: (facts: Facts) => readonly Found[],
): Condition<Facts, Found> {
  return { ...condition, find: (facts) => [...condition.find(facts), ...doubt(facts)] };
}

export function judgeCondition<Facts extends Servers, Found extends AnyFinding>(
  { name, find, needs = [], topic, of }: Condition<Facts, Found>,
  effect: Effect,
  facts: Facts,
): Verdict<Found> {
  const findings = find(facts);
  const measuring = facts.members.filter(({ online, role }) => online && role === (of ?? role));
  const maxAgeSeconds = topic === undefined ? 0 : findMaxAge(facts, measuring, topic);
  const isProven =
    findings.length === 0 && maxAgeSeconds !== undefined && needs.every((key) => Reflect.get(facts, key) !== undefined);
  const state = isProven ? 'holds' : findings.every(isUnknown) ? 'unknown' : 'broken';
  return { name, effect, state, maxAgeSeconds, findings };
}

function findMaxAge(servers: Servers, members: readonly Member[], topic: Topic<unknown>): number | undefined {
  const ages = members
    .filter((member) => readValue(servers, member, topic) !== undefined)
    .flatMap((member) => findMaxAgeSeconds(getOwn(readEntries(servers.measurements, member), topic.name) ?? {}) ?? []);
  return ages.length > 0 && ages.length === members.length ? Math.max(...ages) : undefined;
}
