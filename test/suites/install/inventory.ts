// The SBOM and the notices, compared with what has gone into the executable.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Architecture } from '../../../packaging/build-record.ts';
import { writeInventory } from '../../../packaging/executable.ts';
import { productFolders } from '../../../scripts/folders.ts';
import { git } from '../../harness/checkout.ts';
import { say } from '../../harness/suite/case.ts';
import { expect } from '../../harness/waiting.ts';
import { findLibrariesInNode, normaliseName } from './node-binary.ts';

type Listed = Readonly<{ name: string; components?: readonly Listed[] }>;

const listNames = ({ components = [] }: Listed): readonly string[] =>
  components.flatMap((one) => [normaliseName(one.name), ...listNames(one)]);

/** Returns the names in the titles of the notices' sections, and in their lists. */
function listNoticedNames(notices: string): readonly string[] {
  const text = notices.replace('- c-ares, located', '- ares, located').replace('- libuv, located', '- uv, located');
  const names = text.match(/(?<=={78}\n)\S+(?= )|(?<=^- )\S+(?=, located at |: )/gm) ?? [];
  return names.map(normaliseName);
}

/** Returns the npm packages that the product imports. The suite `release` compares with all inputs of the bundles. */
function listImportedPackages(): readonly string[] {
  const pattern = `(^(import (?!type ).*|}) from |await import\\()'\\K(?!node:)(@[^/]+/)?\\w[^/']*`;
  return git('grep', '-hoP', pattern, '--', ...productFolders)
    .trim()
    .split('\n');
}

export function checkInventory(folder: string): readonly string[] {
  writeInventory({ version: '1.0.0' }, process.arch as Architecture, folder);
  const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
  const listed = new Set(listNames(JSON.parse(read('sbom.cdx.json')) as Listed));
  const noticed = new Set(listNoticedNames(read('THIRD-PARTY-NOTICES')));
  const found = findLibrariesInNode().union(new Set(listImportedPackages().map(normaliseName)));
  say(`     ${found.size} libraries found, ${listed.size} in the SBOM`);
  // One for each way to find a library: namespace, crate, symbol, built-in module, WebAssembly, import.
  for (const name of ['spdlog', 'temporal_rs', 'mbedtls', 'brace_expansion', 'regex', 'pg'])
    expect(found.has(name), `the search has not found ${name}`);
  return [
    ...[...found.difference(listed)].map((name) => `the SBOM lacks ${name}`),
    ...[...found.union(listed).difference(noticed)].map((name) => `the notices lack ${name}`),
  ];
}
