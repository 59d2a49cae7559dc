// The top-level folders of the product, and the directions of their imports. docs/internals/architecture.md shows them
// as a picture.

/** Each folder with the features that it may import. */
const features = {
  agent: [],
  backup: ['update', 'wal'],
  bootstrap: ['region'],
  certificates: ['region'],
  diagnose: ['status', 'verify'],
  explain: ['agent', 'status'],
  feed: [],
  history: ['agent', 'status'],
  init: ['bootstrap', 'region'],
  lb: ['region'],
  maintenance: [],
  migrate: ['status'],
  region: ['feed'],
  report: ['diagnose', 'history', 'region', 'status', 'verify'],
  roles: ['agent', 'history', 'status'],
  serve: ['history', 'status'],
  sites: ['agent', 'backup', 'bootstrap', 'init', 'region', 'status', 'update', 'wal'],
  status: ['agent'],
  update: ['bootstrap', 'region', 'roles', 'status'],
  verify: ['bootstrap', 'region', 'roles', 'sites', 'status', 'watcher'],
  wal: [],
  watcher: ['agent', 'history', 'roles', 'status'],
};

export const allowedImports = new Map<string, readonly string[]>([
  ['cli', [...Object.keys(features), 'node', 'lib', 'meta']],
  ...Object.entries(features).map(([folder, others]) => [folder, [...others, 'node', 'lib', 'meta']] as const),
  ['node', ['lib', 'meta']],
  ['lib', ['meta']],
  ['meta', []],
]);

/** The folders whose code is in the executable. */
export const productFolders: readonly string[] = [...allowedImports.keys()].toSorted();
