// Formats the licence texts that the packages contain.
import type { Components } from './components.ts';

export const ownLicence = 'GPL-2.0-or-later';

/** Returns the SPDX expression for the executable as a whole. */
export function combineLicences({ node, packages }: Components): string {
  const all = [node, ...packages].flatMap(({ licence }) =>
    licence.includes(' OR ') ? `(${licence})` : licence.split(' AND '),
  );
  return [ownLicence, ...[...new Set(all)].sort()].join(' AND ');
}

/** Returns the copyright and licence notice of each component, unchanged except for line endings. */
export function formatThirdPartyNotices({ node, packages }: Components): string {
  const rule = '='.repeat(78);
  const entries = [...packages, node].map(
    ({ name, version, notice }) =>
      `${rule}\n${name} ${version}\n${rule}\n\n${notice.replaceAll('\r\n', '\n').trim()}\n`,
  );
  return ['The executable cfha contains the following software.\n', ...entries].join('\n');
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
