// Formats the licence texts that the packages contain.
import type { Components } from './components.ts';
import { unlistedLibraries } from './unlisted-libraries.ts';

export const ownLicence = 'GPL-2.0-or-later';

/** Returns the SPDX expression for the executable as a whole. */
export function combineLicences({ node, packages }: Components): string {
  const all = [node, ...unlistedLibraries, ...packages].flatMap(({ licence }) =>
    licence.includes(' OR ') ? `(${licence})` : licence.split(' AND '),
  );
  return [ownLicence, ...[...new Set(all)].sort()].join(' AND ');
}

const formatSection = (title: string, text: string): string =>
  `${'='.repeat(78)}\n${title}\n${'='.repeat(78)}\n\n${text.replaceAll('\r\n', '\n').trim()}\n`;

/** Returns the copyright and licence notice of each component, unchanged except for line endings. */
export function formatThirdPartyNotices({ node, packages }: Components): string {
  return [
    'The executable cfha contains the following software.\n',
    ...[...packages, node].map(({ name, version, notice }) => formatSection(`${name} ${version}`, notice)),
    formatSection(`Further libraries in ${node.name} ${node.version}`, formatUnlistedLibraries()),
  ].join('\n');
}

function formatUnlistedLibraries(): string {
  const entries = unlistedLibraries.flatMap(({ names, licence, notice = [] }) =>
    names.map((name) => [`- ${name}: ${licence}`, ...notice].join('\n    ')),
  );
  return `The notice of Node.js above omits these libraries, but has the terms of MIT,
Apache-2.0, BSD-2-Clause, BSD-3-Clause and Unicode-3.0. Those terms apply with
the copyright notices below. https://spdx.org/licenses/ has the other terms.
Where a library offers a choice of licences, the chosen one is named.

${entries.join('\n')}`;
}

/** Returns Debian's copyright file. https://www.debian.org/doc/debian-policy/ch-docs.html#copyright-information */
export function formatCopyrightFile({ node, packages }: Components, year: number): string {
  return `cfha
Copyright ${year} the cfha project

cfha is free software under the GNU General Public License, version 2 or, at
your option, any later version. /usr/share/common-licenses/GPL-2 has the text.

The executable contains code under the Apache License 2.0, such as OpenSSL:
/usr/share/common-licenses/Apache-2.0. That licence is compatible with version
3 of the GPL only, so version 3 applies to the executable as a whole:
/usr/share/common-licenses/GPL-3.

/usr/share/cfha/THIRD-PARTY-NOTICES has the copyright notice and the terms of
each component of the executable:

${[node, ...packages].map(({ name, version, licence }) => `  ${name} ${version}: ${licence}\n`).join('')}`;
}
