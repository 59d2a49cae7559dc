// Builds the .deb and .rpm packages, and the signed archive with all packages. See scripts/package --help.
import { mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { parseArgs } from 'node:util';
import type { Architecture } from './build-record.ts';
import { buildExecutableIfStale } from './executable.ts';
import { buildOfflineArchive } from './offline-archive.ts';
import type { PackageKind, Release } from './package-contents.ts';
import { buildDeb, buildRpm, type ToolOptions } from './package-tools.ts';
import { prepareSources } from './package-tree.ts';
import { readRelease, repositoryFolder } from './repository.ts';

const usageText = `scripts/package [deb] [rpm] [x64] [arm64] [--sign KEY] [--packager 'NAME <ADDRESS>'] [--quick]

  Builds packages in dist/, and prints their paths. Builds the executable first unless it matches the checked-out sources.
  The same executable always gives identical packages.

  deb, rpm     the kinds of packages; default: both
  x64, arm64   the architectures; default: that of this machine. x86-64 builds for arm64 with qemu-user.
  --sign       also build cfha-VERSION.tar with all packages, and sign it with this GnuPG key
  --packager   the contact for bug reports; default: the author of the commit
  --quick      compress less, for tests`;

const distFolder = join(repositoryFolder, 'dist');
const packageBuilders = { deb: buildDeb, rpm: buildRpm } as const;
const packageKinds: readonly PackageKind[] = ['deb', 'rpm'];
const architectures: readonly Architecture[] = ['x64', 'arm64'];

type PackageOptions = Readonly<{
  release: Release;
  kinds: readonly PackageKind[];
  architectures: readonly Architecture[];
  compression: ToolOptions['compression'];
  key: string | undefined;
}>;

/** Returns the options of the command line; undefined for --help. Throws for an invalid command line. */
function parsePackageOptions(args: readonly string[]): PackageOptions | undefined {
  const { values, positionals } = parseArgs({
    args,
    allowPositionals: true,
    options: {
      help: { type: 'boolean', short: 'h' },
      quick: { type: 'boolean' },
      sign: { type: 'string' },
      packager: { type: 'string' },
    },
  });
  if (values.help) return undefined;
  const known: readonly string[] = [...packageKinds, ...architectures];
  const unknown = positionals.find((word) => !known.includes(word));
  if (unknown !== undefined) throw new Error(`unknown argument ${unknown}; expected ${known.join(', ')}`);
  const choose = <T extends string>(all: readonly T[], otherwise: readonly T[]): readonly T[] =>
    all.some((word) => positionals.includes(word)) ? all.filter((word) => positionals.includes(word)) : otherwise;
  return {
    release: readRelease(values.packager),
    kinds: choose(packageKinds, packageKinds),
    architectures: choose(architectures, [process.arch as Architecture]),
    compression: values.quick ? 'fastest' : 'smallest',
    key: values.sign,
  };
}

/**
 * Builds the packages in the folder `work`. If `key` is set, also builds the signed tar file. Returns the paths of all
 * built files.
 */
function buildPackageFiles(
  { release, kinds, compression, key, ...options }: PackageOptions,
  work: string,
): readonly string[] {
  const packages = options.architectures.flatMap((architecture) => {
    buildExecutableIfStale(architecture);
    const own = join(work, architecture);
    mkdirSync(own);
    const sources = prepareSources(release, architecture, own);
    return kinds.map((kind) => packageBuilders[kind](sources, { work: own, compression }));
  });
  return key === undefined ? packages : [...packages, ...buildOfflineArchive(packages, { release, key, work })];
}

function buildIntoDistFolder(options: PackageOptions): void {
  process.umask(0o022); // the modes of folders in a package must not depend on the caller
  mkdirSync(distFolder, { recursive: true });
  const work = mkdtempSync(join(distFolder, '.package-'));
  try {
    for (const file of buildPackageFiles(options, work)) {
      const to = join(distFolder, basename(file));
      renameSync(file, to);
      process.stdout.write(`${to}\n`);
    }
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

try {
  const options = parsePackageOptions(process.argv.slice(2));
  if (options === undefined) process.stdout.write(`${usageText}\n`);
  else buildIntoDistFolder(options);
} catch (problem) {
  process.stderr.write(`scripts/package: ${problem instanceof Error ? problem.message : String(problem)}\n`);
  process.exitCode = 1;
}
