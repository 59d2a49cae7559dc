// An answer of `cfha status`, read as an administrator reads it: from its text, and without cfha's own readers.

export type Answer = Readonly<{
  node: string;
  beganMs: number;
  endedMs: number;
  code: number;
  text: string;
  /** The command with which `To do:` ends, and where to run it. */
  command?: Readonly<{ node: string; text: string }>;
}>;

/** Returns the text after a label, with its continuation lines; empty if the answer lacks the label. */
export function readField(
  { text }: Answer,
  label: 'Writable' | 'Lost on a failure now' | 'Failover works' | 'Discarded' | 'To do',
): string {
  return new RegExp(`^${label}: +(.*(?:\\n {8,}.*)*)`, 'm').exec(text)?.[1] ?? '';
}

export const promisesFailover = (answer: Answer): boolean => readField(answer, 'Failover works').startsWith('yes');
export const advisesWaiting = (answer: Answer): boolean => /^wait\b/i.test(readField(answer, 'To do'));

const listWarnings = ({ text }: Answer): readonly string[] => text.match(/^Warning:.*(?:\n {8,}.*)*/gm) ?? [];
const isOfLostSlots = (warning: string): boolean => warning.endsWith('[CHANGES_MISSED]');

export const tellsOfLostSlots = (answer: Answer): boolean => listWarnings(answer).some(isOfLostSlots);
export const tellsOfLoss = (answer: Answer): boolean =>
  readField(answer, 'Discarded') !== '' || tellsOfLostSlots(answer);

/** A loss of commits or slots keeps the exit code 3 until it is confirmed, which the judges do last. */
export const isHealed = (answer: Answer): boolean =>
  answer.code === 0 ||
  (answer.code === 3 && tellsOfLoss(answer) && promisesFailover(answer) && listWarnings(answer).every(isOfLostSlots));

export function isGreen(answers: readonly Answer[], nodes: readonly string[]): boolean {
  return nodes.every((name) => answers.some((one) => one.node === name && isHealed(one)));
}

/** Returns the lines that report a problem or a remedy. A pair prints its lines for scripts before them. */
export function listComplaints({ text }: Answer): readonly string[] {
  const [head = ''] = text.replace(/^writable .*?\n\n/s, '').split('\n\n');
  return head.split('\n').filter((line) => !/^(Lost on a failure now:|[\w ]+: +yes\b)/.test(line));
}

/** Returns the text without its figures, which change from call to call. */
export const withoutFigures = (text: string): string =>
  text.replaceAll(/\b[\dA-F]+\/[\dA-F]+\b|\b\d[\d.]*( (bytes|[kMG]i?B))?/g, 'N');
