// The record that scripts/build.ts writes into the folder of an executable. The build of the packages reads this
// record.

/** A processor architecture, as Node.js names it. */
export type Architecture = 'x64' | 'arm64';

export type BuildRecord = Readonly<{
  /** The git commit, as `cfha --version` prints it. */
  commit: string;
  /** The folders of the npm packages that have code in the executable, such as `node_modules/pg`. */
  packageFolders: readonly string[];
  /** The SHA-256 of each JavaScript bundle, by its name. */
  bundles: Readonly<Record<string, string>>;
}>;

/**
 * Names a build folder that a test run has built and still uses. The build of the packages takes that executable as it
 * is.
 */
export const heldBuildVariable = 'CFHA_HELD_BUILD';

export const buildRecordName = 'build.json';

/** Returns the folder of the executable, relative to the repository. */
export function findBuildFolder(architecture: string): string {
  return architecture === process.arch ? 'dist' : `dist/${architecture}`;
}

/** Returns the folders of the npm packages to which these source files belong, sorted. */
export function listPackageFolders(sources: readonly string[]): readonly string[] {
  const folders = sources.flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? []);
  return [...new Set(folders)].sort();
}
