// Folder directions. docs/architecture.md shows them as a picture.

/** What each folder may import of the others. */
const may = {
  meta: [],
  lib: ['meta'],
  agent: ['lib', 'meta'],
  bootstrap: ['lib', 'meta'],
  wal: ['lib', 'meta'],
  backup: ['wal', 'lib', 'meta'],
  maintenance: ['lib', 'meta'],
  feed: ['lib', 'meta'],
  sites: ['backup', 'bootstrap', 'wal', 'lib', 'meta'],
  health: ['lib', 'meta'],
  operate: ['agent', 'lib', 'meta'],
  update: ['bootstrap', 'operate', 'lib', 'meta'],
  verify: ['bootstrap', 'operate', 'sites', 'lib', 'meta'],
  cli: [
    'agent',
    'backup',
    'maintenance',
    'bootstrap',
    'feed',
    'health',
    'lib',
    'meta',
    'operate',
    'sites',
    'update',
    'verify',
    'wal',
  ],
};
const folders = Object.keys(may);
const programs = `^(${folders.join('|')})/`;
const pure =
  '^(meta/|packaging/(package-contents|deb|rpm|notices|sbom)|agent/(snapshot|table|steps|reasons|decide|rules/)|bootstrap/(plan/|look/facts|region-file/schema|messages/messages)|(backup|feed|maintenance)/rules/|operate/watcher/rules|sites/(rules/|status/(pair-report|site-problems)|gate/record|lease/(majority|voter)\\.|wal-retention/policy)|verify/(findings|diagnosis/(steps|diagnosis|text)|static/(checks|facts|check|cib-queries|node-script|setting-names|read-)|drills/(drill\\.|result|state-differences)|region/(drill|observation|situation)|measure/|report/|sites/(checks|drill|site-loss-drills|observation|site-script)))';

const directions = folders.flatMap((folder) => {
  const closed = folders.filter((other) => other !== folder && !may[folder].includes(other));
  const to = { path: `^(${closed.join('|')})/` };
  return closed.length === 0
    ? []
    : [{ name: `directions-of-${folder}`, severity: 'error', from: { path: `^${folder}/` }, to }];
});

module.exports = {
  forbidden: [
    ...directions,
    { name: 'no-cycles', severity: 'error', from: {}, to: { circular: true } },
    {
      name: 'programs-never-import-tests',
      severity: 'error',
      from: { path: programs },
      to: { path: '^(test|scripts)/' },
    },
    {
      name: 'no-suite-imports-another',
      severity: 'error',
      from: { path: '^test/((?:suites|tools)/[^/]+)/' },
      to: { path: '^test/(suites|tools)/', pathNot: '^test/$1/' },
    },
    {
      name: 'the-harness-knows-no-suite',
      severity: 'error',
      from: { path: '^test/harness/' },
      to: { path: '^test/(suites|tools)/' },
    },
    {
      // of bootstrap, packages know where things are on a node
      name: 'packages-know-paths-only',
      severity: 'error',
      from: { path: '^packaging/' },
      to: {
        path: '^(agent|bootstrap/(?!inventory/paths)|backup|maintenance|cli|feed|health|lib|meta|operate|sites|update|verify|wal)',
      },
    },
    {
      name: 'a-site-runs-without-bootstrap',
      severity: 'error',
      from: { path: '^sites/', pathNot: '^sites/bootstrap/' },
      to: { path: '^(sites/)?bootstrap/' },
    },
    {
      name: 'core-is-pure',
      severity: 'error',
      from: { path: pure, pathNot: '^bootstrap/region-file/schema' },
      to: { dependencyTypes: ['core', 'npm'] },
    },
    {
      name: 'one-door-to-processes',
      severity: 'error',
      from: { path: programs, pathNot: '^lib/host/' },
      to: { path: '(^node:)?child_process$|node_modules/execa' },
    },
    {
      name: 'nobody-imports-main',
      severity: 'error',
      from: { pathNot: '^cli/entry' },
      to: { path: '^(agent|cli)/main\\.ts$' },
    },
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    enhancedResolveOptions: { exportsFields: ['exports'], conditionNames: ['import', 'require', 'node', 'default'] },
  },
};
