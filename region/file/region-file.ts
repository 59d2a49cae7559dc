// Parses and checks a region file. Returns either its content with the passwords, or all its problems.
import type * as z from 'zod';
import {
  findValueAt,
  parseYaml,
  listSchemaProblems,
  type ParsedYaml,
  type Problem,
} from '../../lib/config-file/yaml-file.ts';
import { findPlaceholders } from './public-file.ts';
import { addApplicationKeys } from './application-keys.ts';
import { findConsistencyProblems } from './consistency.ts';
import { readFeedCopy } from './feed-copy.ts';
import { secretInput, type SecretInput } from '../../lib/host/secrets/secret-input.ts';
import { readSecrets, type Passwords } from './passwords.ts';
import { regionFileSchema, usesTls, type RegionFileSpec, type RegionSpec } from './schema.ts';
import type { Certificates } from '../certificates/certificate.ts';
import { readCertificates } from '../certificates/certificate-files.ts';

export type RegionFile<S = RegionFileSpec> = {
  readonly spec: S;
  readonly passwords: Passwords;
  readonly certificates: Certificates;
  /** The keys as the file has them, and the directory at which its paths start. */
  readonly parsed: ParsedYaml;
  readonly folder: string;
  /** Returns where a key is in the region file, such as `line 31, column 15`. */
  readonly locateKey: (path: string) => string;
};

/**
 * Parses a region file and reads its passwords. Returns all problems if there are any. Relative paths start at
 * `folder`.
 */
export function parseRegionFile(
  text: string,
  folder: string,
  here: SecretInput = secretInput,
): RegionFile | { problems: Problem[] } {
  const parsed = parseYaml(text, regionFileSchema);
  if ('problems' in parsed) return parsed;
  const result = regionFileSchema.safeParse(addApplicationKeys(parsed.value));
  const file = completeRegionFile(parsed, result, { folder, here, problems: listSchemaProblems(result, parsed.value) });
  return 'problems' in file ? file : assumeIssuedCertificates(file);
}

/** Without the key, a new region has TLS, and one that 1.3.0 has built has none. Only the nodes can tell. */
export function isTlsUnknown({ parsed, spec }: Pick<RegionFile, 'parsed' | 'spec'>): boolean {
  return findValueAt(parsed.value, ['tls']) === undefined && !usesTls(spec);
}

/** The CA beside a file without `tls` shows that bootstrap has given the region the default. */
function assumeIssuedCertificates(file: RegionFile): RegionFile {
  if (!isTlsUnknown(file)) return file;
  const spec = { ...file.spec, tls: { issue: 'internal' as const } };
  const certificates = readCertificates(spec, file.folder);
  return Object.keys(certificates).length === 0 ? file : { ...file, spec, certificates };
}

/** Parses a region file, and opens none of the files that it names. */
export function parseRegionSpec(text: string): Pick<RegionFile, 'spec'> | { problems: Problem[] } {
  const parsed = parseYaml(text, regionFileSchema);
  return 'problems' in parsed ? parsed : checkRegionSpec(parsed);
}

/** Returns the file with more keys, which name no further password. */
export function replaceContent<File extends Omit<RegionFile, 'passwords'>>(
  file: File,
  value: unknown,
): File | { problems: Problem[] } {
  const parsed = { ...file.parsed, value };
  const read = checkRegionSpec(parsed);
  if ('problems' in read) return read;
  return { ...file, parsed, spec: read.spec, certificates: readCertificates(read.spec, file.folder) };
}

function checkRegionSpec(parsed: ParsedYaml): Pick<RegionFile, 'spec'> | { problems: Problem[] } {
  const result = regionFileSchema.safeParse(addApplicationKeys(parsed.value));
  const problems = [...listSchemaProblems(result, parsed.value), ...findConsistencyProblems(parsed.value)];
  return result.success && problems.length === 0 ? { spec: result.data } : { problems: parsed.placed(problems) };
}

/**
 * `folder`: the region file's directory. `here`: reads passwords from the environment or the terminal. `problems`: the
 * problems that the caller has found already.
 */
type CompletionInput = { readonly folder: string; readonly here: SecretInput; readonly problems: readonly Problem[] };

/**
 * Checks that the keys of a region are consistent, and reads the passwords and certificates. `result`: the result of
 * the schema validation.
 */
export function completeRegionFile<S extends RegionSpec>(
  parsed: ParsedYaml,
  result: z.ZodSafeParseResult<S>,
  { folder, here, problems: found }: CompletionInput,
): RegionFile<S> | { problems: Problem[] } {
  const named = readSecrets(parsed.value, folder, here);
  // `findConsistencyProblems` runs even if a key is invalid, so that all problems are reported at once.
  const problems = [
    ...found,
    ...findConsistencyProblems(parsed.value),
    ...named.problems,
    ...findPlaceholders(parsed.value),
  ];
  if (!result.success || problems.length > 0) return { problems: parsed.placed(problems) };
  const copy = readFeedCopy(result.data, folder);
  if ('problems' in copy) return { problems: parsed.placed(copy.problems) };
  const passwords = named.passwords();
  if ('problem' in passwords) return { problems: parsed.placed([passwords.problem]) };
  const locateKey = (path: string) => {
    const [placed] = parsed.placed([{ path, given: '', expected: '' }]);
    return `line ${String(placed?.at?.line)}, column ${String(placed?.at?.column)}`;
  };
  return {
    spec: result.data,
    passwords: { ...passwords, ...copy },
    certificates: readCertificates(result.data, folder),
    parsed,
    folder,
    locateKey,
  };
}
