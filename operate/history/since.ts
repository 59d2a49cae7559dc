// Parses the value of `cfha history --since`.

const unitMs = { min: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000 } as const;

/**
 * Parses `7d`, `24h`, `90min`, `2w`, or a date such as `2026-12-24` or `2026-12-24 13:00`. Returns ms since 1970; undefined for other text,
 * and for a future date.
 */
export function parseSince(text: string, nowMs: number): number | undefined {
  const [, count, unit] = /^(\d{1,4})(min|h|d|w)$/.exec(text) ?? [];
  if (count !== undefined) return nowMs - Number(count) * unitMs[unit as keyof typeof unitMs];
  if (!/^\d{4}-\d\d-\d\d([ T]\d\d:\d\d(:\d\d)?)?$/.test(text)) return undefined;
  // Midnight is appended to a bare date. Otherwise JavaScript would parse the date as UTC, not in the time zone of this host.
  const ms = Date.parse(text.length === 10 ? `${text}T00:00` : text.replace(' ', 'T'));
  return Number.isNaN(ms) || ms > nowMs ? undefined : ms;
}
