// The conditions of a region or a pair of sites, as JSON has them. Pure.
import type { Verdict } from '../judge/condition.ts';
import type { AnyFinding } from '../judge/finding.ts';
import { wordFinding } from './wording.ts';

export function buildCondition({ name, effect, state, maxAgeSeconds, findings }: Verdict<AnyFinding>) {
  return { name, effect, state, max_age_seconds: maxAgeSeconds, findings: findings.map(wordFinding) };
}

type WithNulls<T> = T extends undefined ? null : { -readonly [K in keyof T]: WithNulls<T[K]> };

export function replaceUndefined<T>(data: T): WithNulls<T> {
  return JSON.parse(JSON.stringify(data, (_, value: unknown) => value ?? null)) as WithNulls<T>;
}
