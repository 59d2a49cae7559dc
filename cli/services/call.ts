// Each service has a small bundle of its own, because all of cfha would more than double its memory. Such a bundle
// knows only the command lines that cfha writes itself. Any other goes to cli/main.ts, which has the help and the usage
// errors.
import { parseArgs } from 'node:util';
import { getErrorCode } from '../../lib/host/system-error.ts';

/**
 * What a service's bundle exports. `args` follow the command's name. Returns undefined, and does nothing, for an
 * unknown call.
 */
export type StartService = (args: readonly string[]) => Promise<number> | undefined;

type Declared = Readonly<Record<string, { readonly type: 'string' | 'boolean' }>>;
type Given<D extends Declared> = { readonly [Name in keyof D]?: D[Name]['type'] extends 'string' ? string : true };

export const text = { type: 'string' } as const;
export const flag = { type: 'boolean' } as const;

/** Returns the options of a call; undefined if the call has anything else, an empty value, or an option twice. */
export function readServiceOptions<D extends Declared>(args: readonly string[], declared: D): Given<D> | undefined {
  // A default would count as a given option.
  const options = Object.fromEntries(Object.entries(declared).map(([name, { type }]) => [name, { type }]));
  try {
    const { values, tokens } = parseArgs({ args: [...args], options, tokens: true });
    const given = Object.values(values);
    return given.length === tokens.length && !given.includes('') ? (values as Given<D>) : undefined;
  } catch (error) {
    if (getErrorCode(error)?.startsWith('ERR_PARSE_ARGS') !== true) throw error;
    return undefined;
  }
}

/** Returns NaN for anything but a plain whole number. */
export const parseWholeNumber = (given = ''): number => (/^(0|[1-9]\d{0,5})$/.test(given) ? Number(given) : NaN);
