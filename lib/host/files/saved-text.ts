// Decodes text files as editors save them, and names the characters in them that a reader cannot see.
import { decodeLosslessly } from './lossless-text.ts';

/**
 * Returns the text of a file in UTF-8, or in UTF-16 with a byte order mark. The mark is left out. If all lines end with
 * a bare CR, they get LF instead. Other encodings, such as Latin-1, are not guessed: their letters outside ASCII stay
 * bytes, which `findEncodingFault` finds.
 */
export function decodeSavedText(bytes: Buffer): string {
  const text = decodeUnicode(bytes).replace(/^\uFEFF+/, '');
  return text.includes('\n') ? text : text.replaceAll('\r', '\n');
}

const encodingsByMark = new Map([
  ['fffe', 'utf-16le'],
  ['feff', 'utf-16be'],
]);

function decodeUnicode(bytes: Buffer): string {
  const encoding = encodingsByMark.get(bytes.toString('hex', 0, 2));
  if (encoding === undefined) return decodeLosslessly(bytes);
  // What the decoder could not read becomes a character that `undecodedByte` finds.
  return new TextDecoder(encoding).decode(bytes).replaceAll('\uFFFD', '\uDCFF');
}

/** Matches what `decodeSavedText` leaves of bytes that are not text. */
export const undecodedByte = /[\0\p{Cs}]/u;

/** Returns why a result of `decodeSavedText` is not the text that was typed; undefined if it is. */
export function findEncodingFault(text: string): string | undefined {
  const index = text.search(undecodedByte);
  if (index < 0) return undefined;
  return `is not UTF-8 text (line ${text.slice(0, index).split('\n').length})`;
}

/** Matches a character that is invisible, or that only looks like a blank. */
export const hiddenCharacter = /(?![ \t\r\n])[\p{Cc}\p{Cs}\p{Z}\p{Default_Ignorable_Code_Point}]/u;

/** Returns the name of a hidden character for a message, such as `a no-break space (U+00A0)`. */
export function describeCharacter(character: string): string {
  if (undecodedByte.test(character)) return 'a byte that is not UTF-8 text';
  const kind = /[\u00A0\u2007\u202F]/.test(character) ? 'a no-break space' : 'an invisible character';
  return `${kind} (${formatCodePoint(character)})`;
}

/** Returns the text with the code of each hidden character in its place, such as `<U+200B>`. */
export function revealHiddenCharacters(text: string): string {
  return text.replaceAll(new RegExp(hiddenCharacter, 'gu'), (character) => `<${formatCodePoint(character)}>`);
}

function formatCodePoint(character: string): string {
  return `U+${(character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')}`;
}
