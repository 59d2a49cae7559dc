// The control files of the Debian package. https://www.debian.org/doc/debian-policy/ch-controlfields.html
import { compressionRecordFile, executablePath } from '../region/inventory/paths.ts';
import {
  beforeRemovalScript,
  compressedWalRefusal,
  packageDescription,
  requiredLibraries,
  packageSummary,
  type Release,
} from './package-contents.ts';

export type ControlValues = Release & Readonly<{ architecture: string; installedKiB: number }>;

/** Returns the control file. Pacemaker is only recommended, because a pair of sites runs without it. */
export function formatControlFile({ version, packager, architecture, installedKiB }: ControlValues): string {
  return `Package: cfha
Version: ${version}
Architecture: ${architecture}
Maintainer: ${packager}
Section: database
Priority: optional
Installed-Size: ${installedKiB}
Depends: libc6 (>= ${requiredLibraries.glibc}), libstdc++6 (>= ${requiredLibraries.libstdcxx})${architecture === 'arm64' ? ', libatomic1' : ''}
Recommends: pacemaker (>= 2.0), corosync (>= 3.0), pcs (>= 0.10), fence-agents | fence-agents-extra, resource-agents | resource-agents-base
Suggests: postgresql, logrotate
Description: ${packageSummary}
${packageDescription.map((line) => ` ${line}\n`).join('')}`;
}

/**
 * Returns the changelog that Debian requires of every package. The text only refers to CHANGELOG.md, which lists the
 * changes.
 */
export function formatDebianChangelog({ version, committed, packager }: Release): string {
  return `cfha (${version}) unstable; urgency=medium

  * See /usr/share/doc/cfha/CHANGELOG.md.

 -- ${packager}  ${committed.toUTCString().replace('GMT', '+0000')}
`;
}

/**
 * The script that dpkg runs before it removes the package.
 * https://www.debian.org/doc/debian-policy/ch-maintainerscripts.html
 */
export const prermScript = `#!/bin/sh
set -e
[ "$1" = remove ] || exit 0
${beforeRemovalScript}`;

/**
 * The script that dpkg runs after it has unpacked another version over this one. If the script fails, dpkg puts this
 * version back. prerm cannot refuse, because dpkg would then ask the other version's prerm. The versions that cannot
 * read compressed WAL have no postrm.
 */
export const postrmScript = `#!/bin/sh
set -e
[ "$1" = upgrade ] && [ -e ${compressionRecordFile} ] || exit 0
case $(${executablePath} --version) in *', state format 1,'*) ;; *', state format '*) exit 0 ;; esac
echo '${compressedWalRefusal}' >&2
exit 1
`;
