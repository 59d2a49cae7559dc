// An answer of `cfha status`, read as an administrator reads it: from its text, and without cfha's own readers.

export type Answer = Readonly<{ node: string; beganMs: number; endedMs: number; code: number; text: string }>;

/** Returns the text after a label, with its continuation lines; empty if the answer lacks the label. */
export function readField({ text }: Answer, label: 'Writable' | 'Failover works' | 'To do'): string {
  return new RegExp(`^${label}: +(.*(?:\\n {8,}.*)*)`, 'm').exec(text)?.[1] ?? '';
}

export const promisesFailover = (answer: Answer): boolean => readField(answer, 'Failover works').startsWith('yes');
export const advisesWaiting = (answer: Answer): boolean => /^wait\b/i.test(readField(answer, 'To do'));

export function isGreen(answers: readonly Answer[], nodes: readonly string[]): boolean {
  return nodes.every((name) => answers.some(({ node, code }) => node === name && code === 0));
}

/** Returns the lines that report a problem or a remedy. */
export function listComplaints({ text }: Answer): readonly string[] {
  const [head = ''] = text.split('\n\n');
  return head.split('\n').filter((line) => !/^(Lost on a failure now:|[\w ]+: +yes\b)/.test(line));
}

/** Returns the text without its figures, which change from call to call. */
export const withoutFigures = (text: string): string => text.replaceAll(/\b\d[\d.]*( (bytes|[kMG]i?B))?/g, 'N');
