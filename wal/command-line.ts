// Reads the command lines of cfha wal archive and cfha wal restore.
import { parseArgs } from 'node:util';

/** A parsed call of `cfha wal archive %p %f` or `cfha wal restore %f %p`. */
export type WalFileCommand = {
  readonly action: 'archive' | 'restore';
  readonly arguments: readonly [string, string];
  readonly directory: string | undefined;
};

/**
 * Returns the command, its arguments and the option --directory. Returns undefined for another command or invalid arguments; the main
 * parser of cfha then handles the command line.
 */
export function parseWalFileCommand([command, action, ...args]: readonly string[]): WalFileCommand | undefined {
  if (command !== 'wal' || (action !== 'archive' && action !== 'restore')) return undefined;
  const { words, directory } = parseArguments(args);
  const [first, second] = words;
  if (first === undefined || second === undefined || words.length > 2) return undefined;
  return { action, arguments: [first, second], directory };
}

function parseArguments(args: readonly string[]): { words: readonly string[]; directory: string | undefined } {
  try {
    const options = { directory: { type: 'string' } } as const;
    const { positionals, values } = parseArgs({ args: [...args], options, allowPositionals: true });
    return { words: positionals, directory: values.directory };
  } catch {
    return { words: [], directory: undefined };
  }
}
