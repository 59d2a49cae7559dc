// The values that `cfha history` needs from a log line. They follow its sentence as JSON, so that the sentence can be
// reworded. Logs are kept for a year, so a key never changes its meaning.

export type LoggedValues = {
  /** Of a confirmed plan: the node that it promotes; true if the standbys elect one; false without a promotion. */
  readonly promotes?: string | boolean;
  /** Of a promotion: whether the node has all WAL after a clean shutdown, the synchronous commits, or an unknown part. */
  readonly holds?: 'all' | 'synchronous' | 'unknown';
  /** Of a former primary's return: the WAL that only this node has; null if that has not been measured. */
  readonly lostBytes?: number | null;
  /** Of preserved WAL: its commits, whether there may be more, and the file that lists them. */
  readonly commits?: number;
  readonly mayLackCommits?: boolean;
  readonly file?: string;
  /** True if those commits have waited for no standby. */
  readonly wasAlone?: boolean;
  /** How many of those commits their clients may have cancelled. */
  readonly cancelled?: number;
};

/** How the journal's lines for the history begin. These words are a format, and stay as they are. */
export const logMarks = { confirmed: 'confirmed by ', protected: 'commits are protected:' } as const;

export function appendValues(sentence: string, values: LoggedValues | undefined): string {
  return values === undefined ? sentence : `${sentence} ${JSON.stringify(values)}`;
}

/** Undoes `appendValues`. `json`: undefined for a line without values. */
export function splitValues(line: string): { readonly sentence: string; readonly json: string | undefined } {
  // JSON escapes each quotation mark in a string, so no value contains this start.
  const start = line.lastIndexOf(' {"');
  if (start < 0 || !line.endsWith('}')) return { sentence: line, json: undefined };
  return { sentence: line.slice(0, start), json: line.slice(start + 1) };
}
