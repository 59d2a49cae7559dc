// An answer of `cfha status`, read as an administrator reads it: from its text, and without cfha's own readers.

export type Answer = Readonly<{ node: string; beganMs: number; endedMs: number; code: number; text: string }>;

/** Returns the text after a label, with its continuation lines; empty if the answer lacks the label. */
export function readField(
  { text }: Answer,
  label: 'Writable' | 'Lost on a failure now' | 'Failover works' | 'Discarded' | 'To do',
): string {
  return new RegExp(`^${label}: +(.*(?:\\n {8,}.*)*)`, 'm').exec(text)?.[1] ?? '';
}

export const promisesFailover = (answer: Answer): boolean => readField(answer, 'Failover works').startsWith('yes');
export const advisesWaiting = (answer: Answer): boolean => /^wait\b/i.test(readField(answer, 'To do'));

/** Without `failover.rejoin`, a pair whose second site is the primary has the released exit code 0. */
export const awaitsFailback = (answer: Answer): boolean =>
  /^no: the second site is the primary, .* never promoted automatically.*$/.test(readField(answer, 'Failover works'));

export function isGreen(answers: readonly Answer[], nodes: readonly string[]): boolean {
  return nodes.every((name) => answers.some((one) => one.node === name && one.code === 0 && !awaitsFailback(one)));
}

/** Returns the lines that report a problem or a remedy. A pair prints its lines for scripts before them. */
export function listComplaints({ text }: Answer): readonly string[] {
  const [head = ''] = text.replace(/^writable .*?\n\n/s, '').split('\n\n');
  return head.split('\n').filter((line) => !/^(Lost on a failure now:|[\w ]+: +yes\b)/.test(line));
}

/** Returns the text without its figures, which change from call to call. */
export const withoutFigures = (text: string): string =>
  text.replaceAll(/\b[\dA-F]+\/[\dA-F]+\b|\b\d[\d.]*( (bytes|[kMG]i?B))?/g, 'N');
