// The top-level folders of the product, and the directions of their imports. docs/internals/architecture.md shows them
// as a picture.

/** Each folder with the features that it may import. */
const features = {
  agent: [],
  backup: ['operate'],
  bootstrap: ['region'],
  feed: [],
  operate: ['agent', 'bootstrap', 'region', 'status'],
  region: ['feed'],
  sites: ['agent', 'backup', 'bootstrap', 'operate', 'region', 'status'],
  status: ['agent'],
  verify: ['bootstrap', 'operate', 'region', 'sites', 'status', 'watcher'],
  watcher: ['agent', 'operate', 'status'],
};

export const allowedImports = new Map<string, readonly string[]>([
  ['cli', [...Object.keys(features), 'lib', 'meta']],
  ...Object.entries(features).map(([folder, others]) => [folder, [...others, 'lib', 'meta']] as const),
  ['lib', ['meta']],
  ['meta', []],
]);

/** The folders whose code is in the executable. */
export const productFolders: readonly string[] = [...allowedImports.keys()].toSorted();
