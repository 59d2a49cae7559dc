// Writes manual pages with the macros of man(7). https://man7.org/linux/man-pages/man7/groff_man.7.html

export type ManualPage = Readonly<{
  name: string;
  /** 5: a file format; 7: the resource agent; 8: a command for root. */
  section: 5 | 7 | 8;
  summary: string;
  /** The roff source of each chapter, keyed by heading. A chapter without text is left out. */
  chapters: Readonly<Record<string, string>>;
}>;

/** The values in the footer of each page. `date` has the form 2026-12-24. */
export type PageFooter = Readonly<{ version: string; date: string }>;

/** The directory into which the package installs the pages of docs/. */
export const installedDocsDirectory = '/usr/share/doc/cfha/docs';

/** Escapes a text so that roff prints it unchanged. A reader can then copy commands from the page. */
function escapeText(text: string): string {
  const characters: Readonly<Record<string, string>> = {
    '\\': '\\e',
    '-': '\\-',
    "'": '\\(aq',
    '`': '\\(ga',
    '~': '\\(ti',
    '^': '\\(ha',
  };
  const escapeUnicode = (character: string): string =>
    `\\[u${(character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')}]`;
  return text
    .replaceAll(/[\\'`~^-]/g, (character) => characters[character] ?? character)
    .replaceAll(/\P{ASCII}/gu, escapeUnicode)
    .replaceAll(/^\./gm, '\\&.');
}

export const formatBold = (text: string): string => `\\fB${escapeText(text)}\\fR`;
export const formatItalic = (text: string): string => `\\fI${escapeText(text)}\\fR`;

/**
 * Converts a Markdown text to roff. Code spans become bold, and links to pages of docs/ become the paths of the
 * installed files.
 */
export function formatProse(text: string): string {
  return text
    .replaceAll(/(?<![\w/])docs\/(?=[\w/-]+\.md)/g, `${installedDocsDirectory}/`)
    .replaceAll(/\[([^\]]+)\]\((?:([\w/-]+\.md)(?:#[\w-]+)?|#[\w-]+)\)/g, (_link, label: string, page?: string) =>
      page === undefined ? label : `${label}: ${installedDocsDirectory}/${page}`,
    )
    .split('`')
    .map((part, index) => (index % 2 === 0 ? escapeText(part) : formatBold(part)))
    .join('');
}

export const joinParagraphs = (paragraphs: readonly string[]): string =>
  paragraphs.filter((one) => one !== '').join('\n.PP\n');

/**
 * Returns a list entry: the term, and below it the lines that are not empty. All arguments must already be roff source.
 */
export function formatEntry(term: string, ...lines: readonly string[]): string {
  const text = lines.filter((line) => line !== '').join('\n.br\n');
  return `.TP\n${term}\n${text}`.trimEnd();
}

export function formatReferences(pages: readonly Pick<ManualPage, 'name' | 'section'>[]): string {
  return pages.map(({ name, section }) => `${formatBold(name)}(${section})`).join(',\n');
}

/**
 * Returns the source of a page. Lines are neither justified nor hyphenated, because they are full of paths and options.
 */
export function formatManualPage(
  { name, section, summary, chapters }: ManualPage,
  { version, date }: PageFooter,
): string {
  const body = Object.entries(chapters).flatMap(([heading, text]) => (text === '' ? [] : [`.SH ${heading}`, text]));
  return [
    `.TH ${name.toUpperCase()} ${section} ${date} "cfha ${version}" "cfha manual"`,
    '.nh',
    '.ad l',
    '.SH NAME',
    `${escapeText(name)} \\- ${escapeText(summary)}`,
    ...body,
    '',
  ].join('\n');
}
