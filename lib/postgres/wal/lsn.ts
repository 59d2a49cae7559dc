// Parses and formats LSNs, the positions in the WAL. https://www.postgresql.org/docs/current/datatype-pg-lsn.html

/** A byte position in the WAL. */
export type Lsn = bigint;

/** Returns the LSN of a text such as `16/B374D848`; undefined for any other form. */
export function parseLsn(text: string): Lsn | undefined {
  const parts = /^([0-9A-Fa-f]{1,8})\/([0-9A-Fa-f]{1,8})$/.exec(text);
  return parts?.[1] === undefined || parts[2] === undefined
    ? undefined
    : (BigInt(`0x${parts[1]}`) << 32n) | BigInt(`0x${parts[2]}`);
}

/** Returns an LSN in the form that PostgreSQL prints, such as `16/B374D848`. */
export function formatLsn(lsn: Lsn): string {
  return `${(lsn >> 32n).toString(16)}/${(lsn & 0xffffffffn).toString(16)}`.toUpperCase();
}

/**
 * Returns an LSN as 16 upper-case hexadecimal digits, as the agent ocf:heartbeat:pgsql writes it in its node attribute
 * xlog-loc. These texts sort in the same order as the LSNs.
 */
export function formatLsnDigits(lsn: Lsn): string {
  return lsn.toString(16).toUpperCase().padStart(16, '0');
}

export function selectLaterLsn(a: Lsn | undefined, b: Lsn | undefined): Lsn | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  return a > b ? a : b;
}

export const walPageBytes = 8192n;
