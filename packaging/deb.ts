// The control files of the Debian package. https://www.debian.org/doc/debian-policy/ch-controlfields.html
import { oldestVersion } from '../meta/program-version.ts';
import {
  beforeRemovalScript,
  packageDescription,
  requiredLibraries,
  packageSummary,
  versionCheckScript,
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
 * version back. prerm cannot refuse, because dpkg would then ask the other version's prerm.
 */
export const postrmScript = `#!/bin/sh
set -e
if [ "$1" = upgrade ] && dpkg --compare-versions "$2" lt ${oldestVersion}; then
  echo 'cfha: a downgrade goes no further back than ${oldestVersion}' >&2
  exit 1
fi
`;

/** The script that dpkg runs before it unpacks the package. If the script fails, nothing is changed. */
export const preinstScript = `#!/bin/sh
set -e
[ "$1" != abort-upgrade ] || exit 0
${versionCheckScript}`;
