// Shortens what bootstrap prints without --verbose.
import { formatMessage, type Message } from '../../../region/messages.ts';

/** Joins lines of the form `NODE: TEXT` that have the same text: `db1, db2: TEXT`. */
export function mergeNodeLines(lines: readonly string[]): readonly string[] {
  const parsed = lines.map((line) => {
    const [, node = '', rest = line] = /^([\w.-]+)(: .*)$/s.exec(line) ?? [];
    return { node, rest };
  });
  return [...Map.groupBy(parsed, ({ rest }) => rest)].map(
    ([rest, same]) => [...new Set(same.map(({ node }) => node))].join(', ') + rest,
  );
}

/** Notes about the kind of the machines, which are the same at every run. */
const lastingNotes: ReadonlySet<Message['code']> = new Set([
  'FENCING_UNCHECKED_TLS',
  'FIPS_MODE',
  'PROCESSORS_FEW',
  'SELINUX_ENFORCES',
  'SUPPORT_AGENT',
  'SUPPORT_MIGRATION',
  'WATCHDOG_NONE',
]);

export type Notes = { readonly accepted: readonly Message[]; readonly notes: readonly Message[] };

/** Returns a line for each accepted warning and each note. Nodes with the same finding share its line. */
export function formatNotes({ accepted, notes }: Notes): readonly string[] {
  return [
    ...formatByCode('accepted', accepted, ({ says }) => says),
    ...formatByCode('note', notes, ({ says, todo }) => `${says}. ${todo}`),
  ];
}

/** Like `formatNotes`, but gives only the codes of accepted warnings and lasting notes. */
export function formatRepeatedNotes({ accepted, notes }: Notes): readonly string[] {
  const isLasting = ({ code }: Message): boolean => lastingNotes.has(code);
  const codes = new Set([...accepted, ...notes.filter(isLasting)].map(({ code }) => code));
  const lines = formatNotes({ accepted: [], notes: notes.filter((note) => !isLasting(note)) });
  return codes.size === 0 ? lines : [...lines, `--verbose explains: ${[...codes].join(', ')}`];
}

function formatByCode(
  kind: string,
  messages: readonly Message[],
  format: (texts: ReturnType<typeof formatMessage>) => string,
): readonly string[] {
  return [...Map.groupBy(messages, ({ code }) => code)].flatMap(([code, same]) =>
    mergeNodeLines(same.map(formatMessage).map(format)).map((line) => `${kind}: ${code}: ${line}`),
  );
}
