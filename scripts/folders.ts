// The top-level folders of the product, and the directions of their imports. docs/internals/architecture.md shows them as a picture.

/** Each folder with the features that it may import. */
const features = {
  agent: [],
  backup: ['update', 'wal'],
  bootstrap: ['feed'],
  clients: ['bootstrap'],
  feed: [],
  health: ['operate', 'status'],
  maintenance: [],
  operate: ['agent', 'status'],
  sites: ['agent', 'backup', 'bootstrap', 'status', 'update', 'wal'],
  status: ['agent'],
  support: ['bootstrap', 'operate', 'status', 'verify'],
  update: ['bootstrap', 'operate', 'status'],
  verify: ['bootstrap', 'operate', 'sites', 'status'],
  wal: [],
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
