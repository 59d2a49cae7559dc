// Parses a YAML text into the nodes of its one document. A huge text is refused before any node is built.
import { Composer, CST, isScalar, Lexer, Parser, type Document, type ErrorCode, type YAMLError } from 'yaml';
import { describeCharacter, undecodedByte } from '../../host/files/saved-text.ts';
import { limits } from '../../limits.ts';
import { findPasteFault } from './pasted-text.ts';
import { describeExcess, YamlRefusal, type Fault } from './refusal.ts';

/** Returns the document; undefined for a text without content. Throws `YamlRefusal`. */
export function parseOnlyDocument(text: string): Document.Parsed | undefined {
  let found: Document.Parsed | undefined;
  // The package would compare each key with all others. `convertDocument` finds repeated keys in linear time.
  for (const document of new Composer({ uniqueKeys: false }).compose(parseTokens(text))) {
    const [error] = document.errors;
    if (error !== undefined) throw new YamlRefusal(explainSyntaxError(error), error.pos[0]);
    if (isScalar(document.contents) && document.contents.source === '') continue;
    if (found !== undefined)
      throw new YamlRefusal(
        { given: 'a second YAML document', expected: 'one document: remove the line ---' },
        document.range[0],
      );
    found = document;
  }
  return found;
}

function* parseTokens(text: string): Generator<CST.Token> {
  const parser = new Parser();
  let previous = '';
  for (const lexeme of splitIntoLexemes(text)) {
    if (previous === CST.SCALAR) checkUnquotedScalar(lexeme, parser);
    else checkToken(lexeme, parser);
    checkDepth(parser);
    yield* parser.next(lexeme);
    previous = lexeme;
  }
  yield* parser.end();
}

function splitIntoLexemes(text: string): readonly string[] {
  const { yamlLines, yamlTokens } = limits;
  if (text.split('\n').length - 1 > yamlLines.max) throw new YamlRefusal(describeExcess('too many lines', yamlLines));
  const lexemes: string[] = [];
  let tokens = 0;
  for (const lexeme of new Lexer().lex(text)) {
    tokens += countTokens(lexeme);
    if (tokens > yamlTokens.max) throw new YamlRefusal(describeExcess('too much YAML', yamlTokens));
    lexemes.push(lexeme);
  }
  return lexemes;
}

/** Each backslash counts too, because the package creates an error for each wrong escape sequence. */
function countTokens(lexeme: string): number {
  return lexeme === CST.SCALAR || lexeme.trim() === '' ? 0 : lexeme.split('\\').length;
}

function checkDepth({ stack, offset }: Parser): void {
  const { yamlDepth } = limits;
  // Besides the open lists and mappings, the stack has the document and a scalar.
  if (stack.length - 2 > yamlDepth.max) throw new YamlRefusal(describeExcess('too deep a nesting', yamlDepth), offset);
}

function checkUnquotedScalar(source: string, { stack, offset }: Parser): void {
  checkEncoding(source, offset);
  const fault = stack.at(-1)?.type === 'block-scalar' ? undefined : findPasteFault(source);
  if (fault !== undefined) throw new YamlRefusal(fault, offset + fault.index);
}

/** The tags that leave a value as it is written. `!unsafe` is how Ansible marks a text. */
const knownTag = /^!(|unsafe|!(str|int|float|bool|null|map|seq|merge))$/;

function checkToken(source: string, { offset }: Parser): void {
  const type = CST.tokenType(source);
  if (type !== 'comment') checkEncoding(source, offset);
  if (type !== 'tag' || knownTag.test(source)) return;
  const expected = 'the value itself, because cfha evaluates no tags; a text that starts with ! needs quotes';
  throw new YamlRefusal({ given: 'a YAML tag (!…)', expected }, offset);
}

function checkEncoding(source: string, offset: number): void {
  const found = undecodedByte.exec(source);
  if (found !== null)
    throw new YamlRefusal(
      { given: describeCharacter(found[0]), expected: 'a file saved as UTF-8' },
      offset + found.index,
    );
}

const remedies: Partial<Record<ErrorCode, string>> = {
  TAB_AS_INDENT: 'blanks in place of the tab',
  BAD_DQ_ESCAPE: 'single quotes around a text with a backslash',
  BAD_SCALAR_START: 'quotes around this text',
  BLOCK_AS_IMPLICIT_KEY: 'equal indentation for the keys of a mapping, and quotes around a text with ": "',
  MULTILINE_IMPLICIT_KEY: 'a colon and a blank after the key',
};

function explainSyntaxError({ code, message }: YAMLError): Fault {
  if (code === 'KEY_OVER_1024_CHARS') return describeExcess('too long a key', limits.yamlKey);
  // Some messages of the package end with a part of the text.
  const cause = message.replace(/(?<=\w): [^]*|(?<=escape sequence)[^]*/, '');
  return { given: `a syntax error (${cause})`, expected: remedies[code] ?? 'YAML' };
}
