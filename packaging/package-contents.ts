// Defines the files and the description of cfha's .deb and .rpm packages, and the check that runs before a package is
// removed.
import { describeTooOldBuild, oldestVersion, oldHostRemedy } from '../meta/program-version.ts';
import { agentAliasPath, agentPath, executablePath, savedCibFile } from '../region/inventory/paths.ts';

export type PackageKind = 'deb' | 'rpm';

/** `path`: where the file is installed. `from`: its source, absolute or relative to the repository. */
export type PackagedFile = Readonly<{ path: string; from: string; mode: number }>;

/** The folders with the files that the build generates. All other packaged files come from the repository. */
export type SourceFolders = Readonly<{
  /** The folder with the executable and the agent's scripts. */
  build: string;
  /** The folder with the files of `generatedFileNames`. */
  generated: string;
  /** The folder with the output of scripts/share/main.ts. */
  share: string;
  /** Returns the files below a folder, relative to it. */
  listFiles: (folder: string) => readonly string[];
}>;

export const generatedFileNames = {
  notices: 'THIRD-PARTY-NOTICES',
  sbom: 'sbom.cdx.json',
  copyright: 'copyright',
  changelog: 'changelog.gz',
} as const;

export const selinuxModulePath = '/usr/share/cfha/selinux/cfha.cil';
const documentsFolder = '/usr/share/doc/cfha';

/**
 * Returns the files that a package installs. The list leaves out the systemd units, users and links that commands of
 * cfha create. These items depend on the region file or global.yaml, and the commands themselves repair and remove
 * them.
 */
export function listPackagedFiles(
  kind: PackageKind,
  { build, generated, share, listFiles }: SourceFolders,
): readonly PackagedFile[] {
  const place = (from: string, path: string): PackagedFile => ({ path, from, mode: 0o644 });
  const placeNames = (folder: string, to: string, names = listFiles(folder)) =>
    names.map((name) => place(`${folder}/${name}`, `${to}/${name}`));
  const common = [
    { path: executablePath, from: `${build}/cfha`, mode: 0o755 },
    // cfha bootstrap writes the same files, so it finds no difference on a host with this package.
    { path: agentPath, from: `${build}/launcher`, mode: 0o755 },
    { path: agentAliasPath, from: `${build}/alias`, mode: 0o755 },
    place('packaging/logrotate.conf', '/etc/logrotate.d/cfha'),
    ...placeNames(share, '/usr/share'),
    ...placeNames(generated, '/usr/share/cfha', [generatedFileNames.notices, generatedFileNames.sbom]),
    ...placeNames('docs/monitoring', '/usr/share/cfha/monitoring'),
    ...placeNames('packaging/ansible/roles', '/usr/share/ansible/roles'),
    ...placeNames('.', documentsFolder, ['README.md', 'CHANGELOG.md', 'CONTRIBUTING.md', 'SECURITY.md']),
    ...placeNames('docs', `${documentsFolder}/docs`),
  ];
  if (kind === 'rpm')
    return [
      ...common,
      place('LICENSE', '/usr/share/licenses/cfha/LICENSE'),
      place('packaging/dnf-protected.conf', '/etc/dnf/protected.d/cfha.conf'),
      place('packaging/selinux/el/cfha.cil', selinuxModulePath),
    ];
  return [
    // Debian's zsh reads site-functions only below /usr/local.
    ...common.map((file) => ({ ...file, path: file.path.replace('/zsh/site-functions/', '/zsh/vendor-completions/') })),
    ...placeNames(generated, documentsFolder, [generatedFileNames.copyright, generatedFileNames.changelog]),
    place('packaging/selinux/cfha.cil', selinuxModulePath),
    place('packaging/lintian-overrides', '/usr/share/lintian/overrides/cfha'),
  ];
}

/** Returns true if an upgrade keeps an administrator's changes of this file. */
export const isConfigurationFile = ({ path }: PackagedFile): boolean => path.startsWith('/etc/');

/** Returns the directories that only this package uses. Removing the package removes these directories too. */
export function listOwnedFolders(files: readonly PackagedFile[]): readonly string[] {
  const listOwnParents = (path: string): readonly string[] => {
    const parent = path.slice(0, path.lastIndexOf('/'));
    return parent.split('/').includes('cfha') ? [...listOwnParents(parent), parent] : [];
  };
  return [
    agentPath.slice(0, agentPath.lastIndexOf('/')),
    ...new Set(files.flatMap(({ path }) => listOwnParents(path))),
  ].sort();
}

/** `packager` has the form `NAME <ADDRESS>`. */
export type Release = Readonly<{ version: string; committed: Date; packager: string }>;

export type ReleaseVersion = Readonly<{
  /** The version in package.json: that of the last release. */
  version: string;
  /** The packaged commit of a build between releases; undefined for the commit of the release. */
  since?: Readonly<{ committed: Date; commit: string }> | undefined;
}>;

/**
 * Returns the package version, such as 1.0.0, or 1.0.0+git20261222093000.COMMIT for a later build. Package managers
 * sort such a build after 1.0.0 and before 1.0.1.
 */
export function formatVersion({ version, since }: ReleaseVersion): string {
  if (since === undefined) return version;
  const time = since.committed.toISOString().replaceAll(/\D/g, '').slice(0, 14);
  return `${version}+git${time}.${since.commit}`;
}

export const packageSummary = 'PostgreSQL high availability with Pacemaker and Corosync';

export const packageDescription: readonly string[] = [
  'The command cfha builds fenced PostgreSQL clusters of two to five servers,',
  'tests them by drills and operates them. The resource agent ocf:custom:cfpgsql',
  'runs PostgreSQL with streaming replication. Both are one executable, which',
  'contains its own Node.js.',
];

/**
 * The oldest versions of the C and C++ libraries with which cfha runs. EL 8 and Debian 11 have these versions. On arm64
 * cfha also needs libatomic, because only the x86-64 build includes a substitute for that library.
 */
export const requiredLibraries = { glibc: '2.28', libstdcxx: '8' } as const;

/** Shell script that fails if the host's cfha, from a package or not, is older than `oldestVersion`. */
export const versionCheckScript = `found=$(${executablePath} --version 2>/dev/null | cut -d ' ' -f 2)
if [ -n "$found" ] && ! { echo ${oldestVersion}; echo "$found"; } | sort --version-sort --check=quiet; then
  echo "cfha: ${describeTooOldBuild('$found')}. ${oldHostRemedy}" >&2
  exit 1
fi
`;

/**
 * Shell script that refuses to remove the package while the cluster or a pair of sites uses cfha. Without the agent,
 * Pacemaker could not stop PostgreSQL. An upgrade does not run this script.
 */
export const beforeRemovalScript = `if systemctl --quiet is-active pacemaker 2>/dev/null && grep -q -e 'type="cfpgsql"' -e 'provider="cfha"' ${savedCibFile} 2>/dev/null; then
  echo 'cfha: the cluster on this node runs ocf:custom:cfpgsql or ocf:cfha:pgsql. First run: pcs cluster stop, or cfha migrate RESOURCE --back' >&2
  exit 1
fi
if systemctl --quiet is-enabled cfha-global-gate.service cfha-global-keeper.service 2>/dev/null; then
  echo 'cfha: this host belongs to a pair of sites. First run: cfha sites remove, or cfha sites witness remove' >&2
  exit 1
fi
# Without the executable, systemd would restart these services without end. cfha bootstrap enables them again.
if systemctl --quiet is-enabled cfha-watcher.service 2>/dev/null; then systemctl disable --now cfha-watcher.service || true; fi
if systemctl --quiet is-enabled cfha-feed.service 2>/dev/null; then systemctl disable --now cfha-feed.service || true; fi
`;
