// Cleans text that comes from outside: from servers, programs, files, hosts and requests. Control characters could
// change a terminal, and a line feed could forge a log entry. https://www.unicode.org/reports/tr36/,
// https://cwe.mitre.org/data/definitions/117.html cfha cleans such text twice. The first time is when cfha reads a
// program's output, an SQL error or a server's log. The second time is when cfha writes to a terminal, a log, an exit
// reason or a node attribute.

/**
 * Matches invisible characters: control characters (C0, DEL, C1), direction marks, unpaired surrogates and separators.
 */
const invisibleCharacter = /[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu;
const invisibleRuns = /[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]+/gu;
const invisibleExceptNewlineAndTab = /(?![\n\t])[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu;

const maxLineLength = 500;
const truncationMark = '…';

/** Returns the text as one line of at most `longest` characters. Invisible characters become spaces. */
export function cleanLine(text: string, longest = maxLineLength): string {
  // The text is cut first, so that the replacement stays fast even for many megabytes.
  const begin = text.slice(0, longest + 1).replaceAll(invisibleRuns, ' ');
  return begin.length > longest ? begin.slice(0, longest - 1).replace(invisibleCharacter, ' ') + truncationMark : begin;
}

/**
 * Cleans a text, but keeps its line breaks and tabs. A carriage return becomes a line feed; other invisible characters
 * become `?`.
 */
export function cleanLines(text: string): string {
  return text.replaceAll(/\r\n?/g, '\n').replaceAll(invisibleExceptNewlineAndTab, '?');
}

/**
 * Returns the last `longest` characters of a program's output, cleaned by `cleanLines`. The end of the output usually
 * explains a failure.
 */
export function cleanOutputEnd(text: string, longest = 256 * 1024): string {
  return cleanLines(text.slice(-longest));
}
