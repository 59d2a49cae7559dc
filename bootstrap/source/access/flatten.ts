// Turns an old server's pg_hba.conf or pg_ident.conf into single lines that need no other file, and that mean the same
// in each version.
import { splitEntries, splitFields, type Token } from '../../../region/access/access-tokens.ts';
import { flattenRules, formatToken, type FileReader } from '../../adoption/outer-settings/flattening.ts';
import type { ServerFiles } from './server-files.ts';

async function listIncluded(files: ServerFiles, directive: string, target: string): Promise<readonly string[]> {
  if (directive === 'include') return [target];
  if (directive === 'include_if_exists') return (await files.exists(target)) ? [target] : [];
  const names = (await files.list(target)).filter((name) => /^[^.].*\.conf$/s.test(name));
  return names.toSorted().map((name) => `${target}/${name}`);
}

/** `flattenRules` cannot wait for a file. So each pass takes the unknown ones for empty, and then they are read. */
async function flattenInPasses(files: ServerFiles, version: number, path: string): Promise<readonly string[]> {
  const known = new Map<string, readonly string[]>();
  for (;;) {
    const wanted = new Map<string, () => Promise<readonly string[]>>();
    const look = (key: string, read: () => Promise<readonly string[]>): readonly string[] => {
      if (!known.has(key)) wanted.set(key, read);
      return known.get(key) ?? [];
    };
    const reader: FileReader = {
      read: (file) => look(file, async () => (await files.read(file)).split('\n')),
      listIncluded: (directive, target) => look(`${directive} ${target}`, () => listIncluded(files, directive, target)),
    };
    const lines = flattenRules(path, version, reader);
    if (wanted.size === 0) return lines;
    for (const [key, read] of wanted) known.set(key, await read());
  }
}

/** Version 14 has dropped the numbers of the option clientcert. */
function modernize(field: readonly Token[], isCertMethod: boolean): readonly Token[] {
  const value = `clientcert=${isCertMethod ? 'verify-full' : 'verify-ca'}`;
  return field
    .filter((token) => !/^clientcert=(0|no-verify)$/.test(token.value))
    .map((token) => (token.value === 'clientcert=1' ? { value, isQuoted: false } : token));
}

function formatLine(fields: readonly (readonly Token[])[]): string {
  const isCertMethod = fields.slice(3).some(([token]) => token?.value === 'cert');
  const texts = fields.map((field) => modernize(field, isCertMethod).map(formatToken).join(','));
  return texts.filter((text) => text !== '').join(' ');
}

/** Returns the lines without comments; none for a missing file. Throws `OperationalError` if one cannot be read. */
export async function flattenFile(files: ServerFiles, version: number, path: string): Promise<readonly string[]> {
  const entries = splitEntries((await flattenInPasses(files, version, path)).join('\n'), version);
  return entries.map(({ joined }) => formatLine(splitFields(joined))).filter((line) => line !== '');
}
