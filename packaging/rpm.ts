// The spec file of the RPM package. https://rpm-software-management.github.io/rpm/manual/spec.html
import {
  beforeRemovalScript,
  packageDescription,
  listOwnedFolders,
  requiredLibraries,
  packageSummary,
  selinuxModulePath,
  isConfigurationFile,
  versionCheckScript,
  type PackagedFile,
  type Release,
} from './package-contents.ts';

export type SpecValues = Release & Readonly<{ licence: string; architecture: string; files: readonly PackagedFile[] }>;

function formatFileEntry(file: PackagedFile): string {
  return `${selectFileDirective(file)}%attr(${file.mode.toString(8).padStart(4, '0')}, root, root) ${file.path}`;
}

/**
 * Returns `%config`, `%license` or no directive for a file. `%doc` is not needed: rpm adds it for files below
 * /usr/share/doc and /usr/share/man.
 */
function selectFileDirective(file: PackagedFile): string {
  if (isConfigurationFile(file)) return '%config(noreplace) ';
  return /\/(LICENSE|THIRD-PARTY-NOTICES)$/.test(file.path) ? '%license ' : '';
}

/** Returns a date in the format of an rpm changelog: Thu Dec 24 2026. */
function formatChangelogDate(date: Date): string {
  return date.toUTCString().replace(/^(\w+), (\d+) (\w+) (\d+).*/, '$1 $3 $2 $4');
}

/**
 * Returns the spec file. The file prevents rpmbuild from stripping the executable, because stripping would remove the
 * embedded code of cfha.
 */
export function formatSpecFile({ version, committed, packager, licence, architecture, files }: SpecValues): string {
  // shellcheck disable=all -- a spec file
  return `%global debug_package %{nil}
%global __os_install_post %{nil}
%global _build_id_links none
%global __brp_mangle_shebangs %{nil}
Name: cfha
Version: ${version}
Release: 1
Summary: ${packageSummary}
License: ${licence}
Packager: ${packager}
Group: Applications/Databases
AutoReqProv: no
Requires: glibc >= ${requiredLibraries.glibc}, libstdc++ >= ${requiredLibraries.libstdcxx}${architecture === 'aarch64' ? ', libatomic' : ''}
Recommends: pacemaker >= 2.0, corosync >= 3.0, pcs >= 0.10, resource-agents

%description
${packageDescription.join('\n')}

%pre
${versionCheckScript}
%post
# 200 is the priority for modules of packages.
if selinuxenabled 2>/dev/null; then
  semodule --priority=200 --install=${selinuxModulePath} || echo 'cfha: the SELinux module was not installed' >&2
fi

%postun
if [ "$1" = 0 ] && selinuxenabled 2>/dev/null; then
  semodule --priority=200 --remove=cfha || echo 'cfha: the SELinux module was not removed' >&2
fi

%preun
# 0: the package is removed, not upgraded
[ "$1" = 0 ] || exit 0
${beforeRemovalScript}
%files
${listOwnedFolders(files)
  .map((folder) => `%dir %attr(0755, root, root) ${folder}\n`)
  .join('')}${files.map(formatFileEntry).join('\n')}

%changelog
* ${formatChangelogDate(committed)} ${packager} - ${version}-1
- See /usr/share/doc/cfha/CHANGELOG.md.
`;
}
