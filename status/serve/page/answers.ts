// Draws the verdict, the advice and the answers of `cfha status`. Pure.
import type { StatusLine } from '../../present/status-text.ts';
import { element as e, type Content, type Html } from './html.ts';
import { drawSign, type Tone } from './parts.ts';
import type { Summary } from './summary.ts';

const verdictLabels = ['Cause', 'Under way', 'Unfinished', 'To do'];
const questionLabels = ['Writable', 'Lost on a failure now', 'Failover works'];
/** The answers with a place of their own. All others are listed below the three questions. */
const placedLabels = [...verdictLabels, ...questionLabels, 'Backups'];

export function drawVerdict({ tone, headline, answers }: Summary): Html {
  const rows = answers.filter(({ label }) => verdictLabels.includes(label)).map(drawRow);
  const attributes = { id: 'verdict', class: `banner ${tone}` };
  return e('section', attributes, drawSign(tone), e('h2', {}, headline), e('dl', { class: 'rows' }, rows));
}

export function drawAnswers({ answers }: Summary): Html {
  const questions = answers.filter(({ label }) => questionLabels.includes(label));
  const others = answers.filter(({ label }) => !placedLabels.includes(label));
  return e(
    'section',
    { id: 'answers' },
    questions.length > 0 && e('div', { class: 'tiles' }, questions.map(drawQuestion)),
    others.length > 0 && e('dl', { class: 'card rows' }, others.map(drawRow)),
  );
}

function drawRow({ label, texts }: StatusLine): Content {
  return [
    e('dt', {}, label === 'Warning' && drawSign('warning'), label),
    texts.map((text) => e('dd', {}, markCode(text))),
  ];
}

/** As a headline, "everything" would read as the whole database. */
const latestWrites = 'the latest writes';

/** The words with which an answer can start. */
const leadTones: ReadonlyMap<string, Tone> = new Map([
  ['yes', 'good'],
  ['nothing acknowledged', 'good'],
  ['no', 'bad'],
  [latestWrites, 'bad'],
  ['not yet', 'warning'],
  ['unsure', 'warning'],
  ['unknown', 'unknown'],
]);

/** Splits an answer into its first words, which can also be a size, and the rest. */
const leadPattern = new RegExp(`^(${[...leadTones.keys()].join('|')}|[\\d.]+ (?:bytes?|.B))\\b[:,;]? ?(.*)`, 's');

function drawQuestion({ label, texts }: StatusLine): Html {
  const [first = '', ...more] = texts;
  const [, lead = '', rest = first] = leadPattern.exec(first.replace(/^everything /, `${latestWrites}: $&`)) ?? [];
  const tone = leadTones.get(lead);
  return e(
    'div',
    { class: 'card' },
    e('h3', {}, label),
    lead !== '' && e('div', { class: 'lead' }, tone && drawSign(tone), e('b', {}, lead)),
    [rest, ...more].map((text) => e('p', {}, markCode(text))),
  );
}

/** Sets off the code at the end of a text, which `cfha explain` takes. */
function markCode(text: string): Content {
  const [, sentence, code] = /^(.*)\[([A-Z_]+)\]$/s.exec(text) ?? [];
  return code === undefined ? text : [sentence, e('code', { title: `cfha explain ${code}` }, code)];
}
