import { expect, test } from '@jest/globals';
import { parseWithoutHandlers } from '../cli/dry-parser.ts';
import { pages, read } from './manual.ts';

/** Decisions and the changelog also name commands that were rejected or replaced. */
const manual = pages.filter((page) => /^(README|docs\/(?!decisions))/.test(page));

/** Many pages have the same calls, and each call needs a new parser. */
const objectionsByCall = new Map<string, readonly string[]>();

/** Returns the objections of cfha's parser to the arguments. */
function listObjections(args: readonly string[]): readonly string[] {
  const call = JSON.stringify(args);
  const known = objectionsByCall.get(call);
  if (known !== undefined) return known;
  const { objections } = parseWithoutHandlers(args);
  objectionsByCall.set(call, objections);
  return objections;
}

/**
 * Returns the arguments of each call of cfha in a shell line or a synopsis. Of the alternatives `A\|B`, the first is
 * taken.
 */
function listCalls(code: string): readonly (readonly string[])[] {
  const plain = code.replaceAll(/\\\|[\w-]+|[[\]]| …/g, '').replaceAll(/ #.*/g, '');
  const calls = [...plain.matchAll(/(?:^ *|[$|&;] |sudo |['"]\/usr\/sbin\/|@\S+ )cfha ([^|&;<>]+)/g)];
  return calls.map(([, call = '']) =>
    [...call.matchAll(/"([^"]*)"|'([^']*)'|([^\s']+)/g)].map(([, a, b, word = '']) => a ?? b ?? word),
  );
}

const fencedBlock = /^ *```\w*\n([^]*?)^ *```/gm;

/** A sentence may name a command without the arguments that a call needs, or with a placeholder in capitals. */
const omission =
  /^(Not enough non-option arguments|\S+ needs a value|\S+ given "[A-Z]+"|Missing required argument|a command is missing|the destination|add --to)/;

/** Returns the calls in a page that the parser refuses, each with the reason. */
function findRefusedCalls(text: string): readonly string[] {
  const prose = text.replaceAll(fencedBlock, '');
  const blocks = [...text.matchAll(fencedBlock)].flatMap(([, block = '']) => block.replaceAll('\\\n', '').split('\n'));
  const indented = prose.split('\n').filter((line) => line.startsWith('    '));
  const spans = [...prose.matchAll(/`([^`]+)`/g)].map(([, span = '']) => span.replaceAll(/\s+/g, ' '));
  const describe = (code: string, isRefusal: (objection: string) => boolean) =>
    listCalls(code).flatMap((args) =>
      listObjections(args)
        .filter(isRefusal)
        .map((objection) => `cfha ${args.join(' ')}: ${objection}`),
    );
  return [
    ...[...blocks, ...indented].flatMap((line) => describe(line, () => true)),
    ...[...new Set(spans)].flatMap((span) => describe(span, (objection) => !omission.test(objection))),
  ];
}

test.each(manual)('the parser of cfha accepts every command line in %s', (page) => {
  expect(findRefusedCalls(read(page))).toEqual([]);
});

test.each([
  ['an unknown command', 'Run `cfha repair`.'],
  ['an unknown subcommand', 'Run `cfha backup remove`.'],
  ['an unknown option beside an omitted argument', 'Run `cfha rejoin\n--copy`.'],
  ['an argument too many', '| `cfha status --json \\| jq` | `cfha resume db1` |'],
  ['a missing argument in a block', '```\ncfha bootstrap --plan  # prints\n```'],
  ['an unknown option on a continued line', '```\ncfha bootstrap \\\n  --copy\n```'],
  ['a wrong value in an indented block', '    ssh root@db1 cfha backup restore --to yesterday-ish! --temporary'],
])('%s is found', (_, text) => {
  expect(findRefusedCalls(text)).not.toEqual([]);
});
