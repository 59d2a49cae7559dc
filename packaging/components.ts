// Reads name, version and licence of everything that is in the executable besides cfha's own code.
import { readFileSync, readdirSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { unlistedLibraries } from './unlisted-libraries.ts';

export type Component = Readonly<{
  name: string;
  version: string;
  /** An SPDX expression. */
  licence: string;
  /** The copyright notice and the licence text, which each copy must include. */
  notice: string;
}>;

/**
 * A library inside Node.js. Node.js reports the versions of only some. `licence` is set if the notice of Node.js lacks
 * the library.
 */
export type NodeLibrary = Readonly<{ name: string; version?: string; licence?: string }>;

export type Components = Readonly<{
  node: Component;
  nodeLibraries: readonly NodeLibrary[];
  packages: readonly Component[];
}>;

/** The licences of Node.js and of its bundled libraries, as listed in its file LICENSE. */
const nodeLicences =
  'MIT AND Apache-2.0 AND BlueOak-1.0.0 AND BSD-2-Clause AND BSD-3-Clause AND CC0-1.0 AND ISC AND Unicode-3.0 AND Zlib';

/** The entries of `process.versions` that are not libraries: Node.js itself, its ABI versions, and the data of ICU. */
const nonLibraryVersionKeys = ['node', 'modules', 'napi', 'cldr', 'tz', 'unicode'];

/** The entries of the file LICENSE of Node.js that are in its sources or its npm, but not in its binary. */
const absentLibraries = ['corepack', 'gtest', 'ittapi', 'nghttp3', 'ngtcp2', 'npm'];

/** The names in `process.versions`, by those in the file LICENSE. */
const versionKeys = new Map([
  ['c-ares', 'ares'],
  ['libuv', 'uv'],
]);

/**
 * Returns name, version and licence of the running Node.js and of the npm packages in these folders. Throws if a
 * package lacks its licence.
 */
export function readComponents(packageFolders: readonly string[]): Components {
  const notice = readFileSync(join(realpathSync(process.execPath), '../../LICENSE'), 'utf8');
  const packages = new Map(packageFolders.map(readPackage).map((one) => [`${one.name}@${one.version}`, one]));
  return {
    node: { name: 'Node.js', version: process.versions.node, licence: nodeLicences, notice },
    nodeLibraries: listNodeLibraries(notice),
    packages: [...packages.values()],
  };
}

function listNodeLibraries(notice: string): readonly NodeLibrary[] {
  const noticed = [...notice.matchAll(/^- (.+), located at (?!tools\/)/gm)]
    .map(([, title = '']) => title.toLowerCase())
    .filter((name) => !absentLibraries.includes(name))
    .map((name) => ({ name: versionKeys.get(name) ?? name }));
  const reported = Object.entries(process.versions).flatMap(([name, version = '']) =>
    version === '' || nonLibraryVersionKeys.includes(name) ? [] : { name, version },
  );
  const unlisted = unlistedLibraries.flatMap(({ names, licence }) => names.map((name) => ({ name, licence })));
  const libraries = new Map<string, NodeLibrary>();
  for (const one of [...reported, ...noticed, ...unlisted])
    libraries.set(one.name, { ...libraries.get(one.name), ...one });
  return [...libraries.values()];
}

function readPackage(folder: string): Component {
  const manifest = readFileSync(join(folder, 'package.json'), 'utf8');
  const { name, version, license } = JSON.parse(manifest) as { name: string; version: string; license?: unknown };
  const notice = readNotice(folder);
  if (typeof license !== 'string' || notice === undefined) throw new Error(`${folder} does not state its licence`);
  return { name, version, licence: license, notice };
}

/** Returns the licence file of a package, or else the text after the heading "License" in its README. */
function readNotice(folder: string): string | undefined {
  const readFirst = (pattern: RegExp): string | undefined => {
    const name = readdirSync(folder)
      .sort()
      .find((one) => pattern.test(one));
    return name === undefined ? undefined : readFileSync(join(folder, name), 'utf8');
  };
  return readFirst(/^licen[cs]e/i) ?? /^#+ licen[cs]e\s+([^]*Copyright[^]*)/im.exec(readFirst(/^readme/i) ?? '')?.[1];
}
