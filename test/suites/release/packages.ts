// The packages, as the tools of the distributions and an administrator without the Internet see them.
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { appendFileSync, copyFileSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { parseElf } from '../../../scripts/elf.ts';
import { arm64Emulator } from '../../../scripts/target-node.ts';
import { cloneRepository, makePackages, runPackaging } from '../../harness/packages/packages.ts';
import { say } from '../../harness/suite/case.ts';
import { installPackages } from '../../harness/suite/debian-packages.ts';
import { defineCase, runProgram, unless, type Workshop } from './workshop.ts';
import { root } from '../../harness/checkout.ts';

/** Returns a new folder with the files of a .deb. */
function unpack(deb: string, { folder }: Workshop): string {
  const tree = mkdtempSync(join(folder, 'tree-'));
  execFileSync('dpkg-deb', ['--extract', deb, tree]);
  return tree;
}

function lint(argv: readonly [string, ...string[]]): readonly string[] {
  installPackages({ [argv[0]]: `/usr/bin/${argv[0]}` });
  const { code, text } = runProgram(argv);
  say(text.trim());
  return unless(code === 0, `${argv[0]} ended with ${String(code)}`);
}

type Sbom = Readonly<{ components: readonly Readonly<{ name: string; version: string }>[] }>;

function checkLicences(workshop: Workshop): readonly string[] {
  const tree = unpack(workshop.packages().deb, workshop);
  const read = (...path: string[]): string => readFileSync(join(...path), 'utf8');
  const notices = read(tree, 'usr/share/cfha/THIRD-PARTY-NOTICES');
  const listed = (JSON.parse(read(tree, 'usr/share/cfha/sbom.cdx.json')) as Sbom).components.map(
    ({ name, version }) => `${name} ${version}`,
  );
  const { packageFolders } = JSON.parse(read(root, 'dist/build.json')) as { packageFolders: string[] };
  const bundled = packageFolders.map(
    (folder) => JSON.parse(read(root, folder, 'package.json')) as Sbom['components'][number],
  );
  const wanted = [`Node.js ${process.versions.node}`, ...bundled.map(({ name, version }) => `${name} ${version}`)];
  say(`     ${listed.length} components`);
  return [
    ...wanted.flatMap((one) => unless(listed.includes(one) && notices.includes(`\n${one}\n`), `${one} is missing`)),
    ...listed.flatMap((one) => unless(wanted.includes(one), `${one} is not in the executable`)),
    ...unless(notices.includes('- OpenSSL, located at'), 'the notices lack the libraries of Node.js'),
  ];
}

/**
 * Returns the part of the executable that is Node.js. Node.js appends its program headers and the start-up snapshot.
 * Only the offset of the section headers, at byte 40, depends on the size of the snapshot.
 */
function removeSnapshot(executable: Buffer): Buffer {
  const programHeaders = parseElf(executable).word(32);
  if (programHeaders < executable.length * 0.8) throw new Error('the executable has another layout than expected');
  return Buffer.from(executable.subarray(0, programHeaders)).fill(0, 40, 48);
}

/**
 * Returns mode, time and SHA-256 of each file of a tree. The executable counts without its snapshot; the SBOM has the
 * hashes of its code.
 */
function describeFiles(tree: string): readonly string[] {
  return readdirSync(tree, { recursive: true, encoding: 'utf8' }).flatMap((name) => {
    const stats = statSync(join(tree, name));
    if (!stats.isFile()) return [];
    const content = readFileSync(join(tree, name));
    return `${name} ${stats.mode} ${stats.mtimeMs} ${hash('sha256', name === 'usr/sbin/cfha' ? removeSnapshot(content) : content)}`;
  });
}

function compareCheckouts(workshop: Workshop): readonly string[] {
  const [first = [], second = []] = ['first', 'second/deeper'].map((name) => {
    const checkout = join(workshop.folder, name);
    cloneRepository(checkout);
    return describeFiles(unpack(makePackages(checkout, 'deb').deb, workshop));
  });
  say(`     ${first.length} files`);
  const differing = [
    ...first.filter((line) => !second.includes(line)),
    ...second.filter((line) => !first.includes(line)),
  ];
  return differing.map((line) => `differs: ${line}`);
}

function startArm64(workshop: Workshop): readonly string[] {
  const { deb, rpm } = makePackages(root, 'arm64');
  const executable = join(unpack(deb, workshop), 'usr/sbin/cfha');
  const emulator = process.arch === 'arm64' ? [] : arm64Emulator;
  const call = (name: string, ...args: string[]) =>
    runProgram(emulator.length === 0 ? [executable, ...args] : [...emulator, '-0', name, executable, ...args], {
      argv0: name,
    }).text;
  const answers = [
    [call('cfha', '--version'), /^cfha \d/],
    [call('cfha', 'schema'), /"title": "Region file/],
    [call('cfpgsql', 'meta-data'), /<\/resource-agent>/],
    [runProgram(['dpkg-deb', '--field', deb]).text, /Architecture: arm64\n[^]*libatomic1/],
    [runProgram(['rpm', '-qp', '--qf', '%{ARCH} [%{REQUIRENAME} ]', rpm]).text, /aarch64 .*libatomic/],
    [
      runProgram(['rpm', '-qp', '--dump', rpm]).text,
      new RegExp(`^/usr/sbin/cfha .* ${hash('sha256', readFileSync(executable))} `, 'm'),
    ],
  ] as const;
  return answers.flatMap(([text, pattern]) => unless(pattern.test(text), `expected ${pattern.source}, got: ${text}`));
}

/**
 * Signs an archive with a new key, and returns a folder with what an administrator gets: archive, signature and public
 * key.
 */
function deliverArchive({ folder }: Workshop): Readonly<{ cwd: string; archive: string }> {
  const [home, cwd] = [join(folder, 'gnupg'), join(folder, 'delivery')];
  for (const one of [home, cwd]) mkdirSync(one, { mode: 0o700 });
  const env = { ...process.env, GNUPGHOME: home };
  const gpg = (...args: string[]) => execFileSync('gpg', ['--batch', ...args], { env, stdio: 'pipe' });
  try {
    gpg('--passphrase', '', '--quick-generate-key', 'packager@example.com', 'ed25519', 'sign');
    gpg('--output', join(cwd, 'supplier.gpg'), '--export');
    const signed = runPackaging(root, ['--sign', 'packager@example.com'], env).slice(-2);
    for (const file of signed) copyFileSync(file, join(cwd, basename(file)));
    return { cwd, archive: join(cwd, basename(signed[0] ?? '')) };
  } finally {
    execFileSync('gpgconf', ['--kill', 'gpg-agent'], { env });
  }
}

function verifyArchive(workshop: Workshop): readonly string[] {
  const { cwd, archive } = deliverArchive(workshop);
  const script = /```\n(gpgv [^`]+)```/.exec(readFileSync(join(root, 'docs/start/install.md'), 'utf8'))?.[1] ?? 'false';
  const intact = runProgram(['sh', '-c', script], { cwd });
  appendFileSync(archive, '\0');
  const changed = runProgram(['sh', '-c', script], { cwd });
  return [
    ...unless(intact.code === 0 && /\.deb: OK\n.*\.rpm: OK/.test(intact.text), `the intact archive: ${intact.text}`),
    ...unless(changed.code !== 0 && changed.text.includes('BAD signature'), `a changed archive: ${changed.text}`),
  ];
}

export const packageCases = [
  defineCase('lintian finds no error or warning', 'full', ({ packages }) =>
    lint(['lintian', '--allow-root', '--fail-on', 'error,warning', packages().deb]),
  ),
  defineCase('rpmlint finds no error', 'full', ({ packages }) =>
    lint(['rpmlint', '--rpmlintrc', join(root, 'packaging/cfha.rpmlintrc'), packages().rpm]),
  ),
  defineCase('the SBOM and the notices have all that esbuild has bundled, and Node.js', 'full', checkLicences),
  defineCase('the commands of install.md accept the signed archive, and refuse a changed one', 'full', verifyArchive),
  defineCase('two checkouts give the same files, except for the start-up snapshot', 'full', compareCheckouts),
  defineCase('the packages for arm64 hold an executable that starts as cfha and as the agent', 'full', startArm64),
];
