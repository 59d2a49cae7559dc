// Runs dpkg-deb and rpmbuild. Each file gets the time of the commit, so that equal sources give equal packages.
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatControlFile, postrmScript, preinstScript, prermScript } from './deb.ts';
import { isConfigurationFile, type Release } from './package-contents.ts';
import { copyIntoTree, type PackageSources } from './package-tree.ts';
import { formatSpecFile } from './rpm.ts';

/**
 * The options of dpkg-deb and rpmbuild for each level of compression. zstd is not offered, because dpkg of Debian 11
 * cannot unpack it.
 */
const compressions = {
  smallest: { deb: ['-Zxz', '-z9'], rpm: 'w9.xzdio' },
  fastest: { deb: ['-Zgzip', '-z1'], rpm: 'w1.gzdio' },
} as const;

/** `work`: a folder for the package's file tree and for the finished package. */
export type ToolOptions = Readonly<{ work: string; compression: keyof typeof compressions }>;

const architectureNames = { x64: { deb: 'amd64', rpm: 'x86_64' }, arm64: { deb: 'arm64', rpm: 'aarch64' } } as const;

function runPackagingTool([program = '', ...args]: readonly string[], { committed }: Release): void {
  const env = { ...process.env, SOURCE_DATE_EPOCH: String(committed.getTime() / 1000), LC_ALL: 'C' };
  execFileSync(program, args, { env, stdio: ['ignore', 'ignore', 'pipe'] });
}

function setFileTimes(tree: string, { committed }: Release): void {
  execFileSync('find', [tree, '-exec', 'touch', '-h', '-d', `@${committed.getTime() / 1000}`, '{}', '+']);
}

/** Builds the .deb, and returns its path. */
export function buildDeb(
  { release, files: { deb: files }, ...sources }: PackageSources,
  { work, compression }: ToolOptions,
): string {
  const architecture = architectureNames[sources.architecture].deb;
  const tree = join(work, 'deb');
  copyIntoTree(tree, files);
  const installedKiB = files.reduce((sum, { path }) => sum + Math.ceil(statSync(join(tree, path)).size / 1024), 0);
  const controlFiles = {
    control: formatControlFile({ ...release, architecture, installedKiB }),
    conffiles: files
      .filter(isConfigurationFile)
      .map(({ path }) => `${path}\n`)
      .join(''),
    md5sums: files.map(({ path }) => `${hash('md5', readFileSync(join(tree, path)))}  ${path.slice(1)}\n`).join(''),
  };
  mkdirSync(join(tree, 'DEBIAN'));
  for (const [name, text] of Object.entries(controlFiles)) writeFileSync(join(tree, 'DEBIAN', name), text);
  writeFileSync(join(tree, 'DEBIAN/preinst'), preinstScript, { mode: 0o755 });
  writeFileSync(join(tree, 'DEBIAN/prerm'), prermScript, { mode: 0o755 });
  writeFileSync(join(tree, 'DEBIAN/postrm'), postrmScript, { mode: 0o755 });
  setFileTimes(tree, release);
  const path = join(work, `cfha_${release.version}_${architecture}.deb`);
  runPackagingTool(
    ['dpkg-deb', '--root-owner-group', ...compressions[compression].deb, '--build', tree, path],
    release,
  );
  return path;
}

/** Builds the .rpm, and returns its path. */
export function buildRpm(
  { release, licence, files: { rpm: files }, ...sources }: PackageSources,
  { work, compression }: ToolOptions,
): string {
  const architecture = architectureNames[sources.architecture].rpm;
  const tree = join(work, 'buildroot');
  const spec = join(work, 'cfha.spec');
  copyIntoTree(tree, files);
  setFileTimes(tree, release);
  writeFileSync(spec, formatSpecFile({ ...release, licence, architecture, files }));
  const name = `cfha-${release.version}-1.${architecture}.rpm`;
  const defines = {
    _topdir: join(work, 'rpm'),
    _rpmdir: work,
    _rpmfilename: name,
    _binary_payload: compressions[compression].rpm,
    _buildhost: 'cfha',
    use_source_date_epoch_as_buildtime: '1',
    clamp_mtime_to_source_date_epoch: '1',
  };
  const options = Object.entries(defines).flatMap(([macro, value]) => ['--define', `${macro} ${value}`]);
  runPackagingTool(
    [
      'rpmbuild',
      '-bb',
      '--quiet',
      '--noclean',
      '--target',
      `${architecture}-linux`,
      '--buildroot',
      tree,
      ...options,
      spec,
    ],
    release,
  );
  return join(work, name);
}
