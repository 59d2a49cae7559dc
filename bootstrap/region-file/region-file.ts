// Parses and checks a region file. Returns either its content with the passwords, or all its problems.
import { parseYaml, convertIssueToProblems, type Problem } from '../../lib/config-file/yaml-file.ts';
import { addApplicationKeys } from './application-keys.ts';
import { findConsistencyProblems } from './consistency.ts';
import { secretInput, type SecretInput } from '../../lib/host/secret-input.ts';
import { readSecrets, type Passwords } from './passwords.ts';
import { regionFileSchema, type RegionSpec } from './schema.ts';
import type { Certificates } from '../certificates/certificate.ts';
import { readCertificates } from '../certificates/certificate-files.ts';

export type RegionFile = {
  readonly spec: RegionSpec;
  readonly passwords: Passwords;
  readonly certificates: Certificates;
  /** Returns where a key is in the region file, such as `line 31, column 15`. */
  readonly locateKey: (path: string) => string;
};

/** Parses a region file and reads its passwords. Returns all problems if there are any. Relative paths start at `folder`. */
export function parseRegionFile(
  text: string,
  folder: string,
  here: SecretInput = secretInput,
): RegionFile | { problems: Problem[] } {
  const parsed = parseYaml(text);
  if ('problems' in parsed) return parsed;
  const result = regionFileSchema.safeParse(addApplicationKeys(parsed.value));
  const named = readSecrets(parsed.value, folder, here);
  // `findConsistencyProblems` runs even if a key is invalid, so that all problems are reported at once.
  const problems = [
    ...(result.success ? [] : result.error.issues.flatMap((issue) => convertIssueToProblems(issue, parsed.value))),
    ...findConsistencyProblems(parsed.value),
    ...named.problems,
  ];
  if (!result.success || problems.length > 0) return { problems: parsed.placed(problems) };
  const passwords = named.passwords();
  if ('problem' in passwords) return { problems: parsed.placed([passwords.problem]) };
  const locateKey = (path: string) => {
    const [placed] = parsed.placed([{ path, given: '', expected: '' }]);
    return `line ${String(placed?.at?.line)}, column ${String(placed?.at?.column)}`;
  };
  return { spec: result.data, passwords, certificates: readCertificates(result.data, folder), locateKey };
}
