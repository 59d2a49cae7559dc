// The software bill of materials of the executable. https://cyclonedx.org/docs/1.6/json/
import type { BuildRecord } from './build-record.ts';
import type { Component, Components } from './components.ts';
import { ownLicence } from './notices.ts';

/** `committed` is missing if the sources name no commit. */
export type Edition = Readonly<{ version: string; committed?: Date }>;

type SbomValues = Edition & Readonly<{ record: BuildRecord; components: Components }>;

/**
 * Returns the SBOM as JSON. The text has neither a random serial number nor the time of the build, so each build of a
 * commit gives the same SBOM.
 */
export function formatSbom({ version, committed, record, components }: SbomValues): string {
  const contained = [describeNode(components), ...components.packages.map(describePackage)];
  const bundles = Object.entries(record.bundles).map(([name, content]) => ({
    type: 'file',
    name,
    hashes: [{ alg: 'SHA-256', content }],
  }));
  const own = { type: 'application', 'bom-ref': 'cfha', name: 'cfha', version };
  const sbom = {
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    version: 1,
    metadata: {
      timestamp: committed?.toISOString(),
      component: { ...own, licenses: [{ expression: ownLicence }], components: bundles },
    },
    components: contained,
    dependencies: [{ ref: 'cfha', dependsOn: contained.map((one) => one['bom-ref']) }],
  };
  return `${JSON.stringify(sbom, null, 2)}\n`;
}

function describePackage({ name, version, licence }: Component) {
  const purl = `pkg:npm/${name.replace('@', '%40')}@${version}`;
  return { type: 'library', 'bom-ref': purl, name, version, purl, licenses: [{ expression: licence }] };
}

/**
 * Returns the SBOM entry of Node.js and its libraries. Scanners find the vulnerabilities of Node.js and OpenSSL by
 * their CPE names.
 */
function describeNode({ node: { name, version, licence }, nodeLibraries }: Components) {
  const formatCpe = (product: string, release: string) => `cpe:2.3:a:${product}:${release}:*:*:*:*:*:*:*`;
  const libraries = nodeLibraries.map((library) => ({
    type: 'library',
    name: library.name,
    version: library.version,
    cpe: library.name === 'openssl' ? formatCpe('openssl:openssl', library.version ?? '*') : undefined,
    licenses: library.licence === undefined ? undefined : [{ expression: library.licence }],
  }));
  return {
    type: 'platform',
    'bom-ref': 'node',
    name,
    version,
    cpe: formatCpe('nodejs:node.js', version),
    licenses: [{ expression: licence }],
    components: libraries,
  };
}
