// Reads the command lines of cfha wal archive and cfha wal restore.
import { parseArgs } from 'node:util';
import { getErrorCode } from '../../lib/host/system-error.ts';
import { parseCompression, type Compression } from '../../meta/wal/archive.ts';

/** A parsed call of `cfha wal archive %p %f` or `cfha wal restore %f %p`. */
export type WalFileCommand = {
  readonly action: 'archive' | 'restore';
  readonly arguments: readonly [string, string];
  readonly directory: string | undefined;
  /** For `restore` in a pair of sites: the directory with this site's read-only copy of the other site's archive. */
  readonly mirror?: string | undefined;
  /** For `archive`. */
  readonly compression?: Compression | undefined;
};

/**
 * Returns the command, its arguments and its options. Returns undefined for another command or invalid arguments; the
 * main parser of cfha then handles the command line.
 */
export function parseWalFileCommand([command, action, ...args]: readonly string[]): WalFileCommand | undefined {
  if (command !== 'wal' || (action !== 'archive' && action !== 'restore')) return undefined;
  const { words, ...options } = parseArguments(args, action);
  const [first, second] = words;
  if (first === undefined || second === undefined || words.length > 2) return undefined;
  return { action, arguments: [first, second], ...options };
}

function parseArguments(
  args: readonly string[],
  action: WalFileCommand['action'],
): Pick<WalFileCommand, 'directory' | 'mirror' | 'compression'> & { words: readonly string[] } {
  try {
    const text = { type: 'string' } as const;
    const options = { directory: text, mirror: text, compression: text };
    const { positionals, values } = parseArgs({ args: [...args], options, allowPositionals: true });
    const compression = action === 'archive' ? parseCompression(values.compression) : undefined;
    const isValid = compression === values.compression && (action === 'restore' || values.mirror === undefined);
    return { words: isValid ? positionals : [], directory: values.directory, mirror: values.mirror, compression };
  } catch (error) {
    if (getErrorCode(error)?.startsWith('ERR_PARSE_ARGS') !== true) throw error;
    return { words: [], directory: undefined };
  }
}
