// Reads name, version and licence of everything that is in the executable besides cfha's own code.
import { readFileSync, readdirSync, realpathSync } from 'node:fs';
import { join } from 'node:path';

export type Component = Readonly<{
  name: string;
  version: string;
  /** An SPDX expression. */
  licence: string;
  /** The copyright notice and the licence text, which each copy must include. */
  notice: string;
}>;

export type Components = Readonly<{
  node: Component;
  /** The versions of the libraries inside Node.js, by name. */
  nodeLibraries: Readonly<Record<string, string>>;
  packages: readonly Component[];
}>;

/** The licences of Node.js and of its bundled libraries, as listed in the file LICENSE of Node.js. */
const nodeLicences =
  'MIT AND Apache-2.0 AND BlueOak-1.0.0 AND BSD-2-Clause AND BSD-3-Clause AND ISC AND Unicode-3.0 AND Zlib';

/** The entries of `process.versions` that are not libraries: Node.js itself, its ABI versions, and the data of ICU. */
const nonLibraryVersionKeys = ['node', 'modules', 'napi', 'cldr', 'tz', 'unicode'];

/**
 * Returns name, version and licence of the running Node.js and of the npm packages in these folders. Throws if a package lacks its licence.
 */
export function readComponents(packageFolders: readonly string[]): Components {
  const notice = readFileSync(join(realpathSync(process.execPath), '../../LICENSE'), 'utf8');
  const libraries = Object.entries(process.versions).flatMap(([name, version = '']) =>
    version === '' || nonLibraryVersionKeys.includes(name) ? [] : [[name, version] as const],
  );
  const packages = new Map(packageFolders.map(readPackage).map((one) => [`${one.name}@${one.version}`, one]));
  return {
    node: { name: 'Node.js', version: process.versions.node, licence: nodeLicences, notice },
    nodeLibraries: Object.fromEntries(libraries),
    packages: [...packages.values()],
  };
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
