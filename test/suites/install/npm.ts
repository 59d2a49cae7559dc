// The ways to install cfha with npm. Each ends with the check that the installed command is the executable of the last
// commit.
import { readFileSync } from 'node:fs';
import { git, root } from '../../harness/checkout.ts';
import { expect } from '../../harness/waiting.ts';
import type { Host } from './hosts.ts';

const gitUrl = '"git+file://$PWD"';

/** `cfha`: the command, as a word of the shell. The check runs outside the clone. */
export async function expectWorkingCommand({ shell }: Host, cfha: string): Promise<void> {
  const version = await shell(`command=$(command -v ${cfha}); cd /; "$command" --version`);
  const commit = git('rev-parse', 'HEAD').slice(0, 12);
  expect(version.includes(`(commit ${commit} of 2`), `not the version of ${commit}: ${version}`);
}

/** `modules`: the folder node_modules, as a word of the shell. */
async function expectOnlyCfha({ shell }: Host, modules: string): Promise<void> {
  const packages = await shell(
    `export npm_config_loglevel=error; cd ${modules}; test ! -L cfha; ls -d cfha/node_modules 2>/dev/null || ls`,
  );
  expect(packages === 'cfha\n', `npm has installed more than cfha: ${packages}`);
  await shell(
    `cd ${modules}/cfha; grep -q mbedtls dist/npm/sbom.cdx.json; grep -q mbedtls dist/npm/THIRD-PARTY-NOTICES`,
  );
}

/** The tarball needs neither scripts nor a registry. */
export async function installTarball(host: Host): Promise<void> {
  await host.shell('npm pack --pack-destination "$scratch"; rm -r node_modules dist');
  await host.shell('cd "$scratch"; npm install -g --offline --ignore-scripts ./cfha-*.tgz');
  await expectWorkingCommand(host, 'cfha');
  await expectOnlyCfha(host, '"$(npm root -g)"');
}

export async function installFromGit(host: Host): Promise<void> {
  await host.shell(`url=${gitUrl}; cd /; npm install -g --allow-git=all "$url"`);
  await expectWorkingCommand(host, 'cfha');
  await expectOnlyCfha(host, '"$(npm root -g)"');
}

export async function installFromGitIntoPrefix(host: Host): Promise<void> {
  await host.shell(`url=${gitUrl}; cd /; npm install -g --prefix "$scratch/my tools" --allow-git=all "$url"`);
  await expectWorkingCommand(host, '"$scratch/my tools/bin/cfha"');
  await expectOnlyCfha(host, '"$scratch/my tools/lib/node_modules"');
}

export async function installIntoProject(host: Host): Promise<void> {
  await host.shell(
    `url=${gitUrl}; mkdir "$scratch/project"; cd "$scratch/project"; echo {} >package.json; npm install --allow-git=all "$url"`,
  );
  await expectWorkingCommand(host, '"$scratch/project/node_modules/.bin/cfha"');
  await expectOnlyCfha(host, '"$scratch/project/node_modules"');
}

/** For the git URL of a forge, npm gets such an archive. The repository around the sources is not that of cfha. */
export async function installFromArchive(host: Host): Promise<void> {
  await host.shell('git archive --prefix=sources/ HEAD | tar -x; git checkout --quiet --detach HEAD~');
  await host.shell('cd sources; npm pack --pack-destination "$scratch"; cd "$scratch"; npm install -g ./cfha-*.tgz');
  await expectWorkingCommand(host, 'cfha');
}

/** Runs the manual's commands with a major version of npm. The project's Node.js suits all of them. */
export async function followManual(plain: Host, major: number): Promise<void> {
  const page = readFileSync(`${root}/docs/start/install.md`, 'utf8');
  const [fromGit = 'false', ...fromTarball] = page.match(/^npm .*?(?= +# )/gm) ?? [];
  await plain.shell(
    `cd "$scratch"; npm install --prefix npm npm@${major}; ln -s '${process.execPath}' npm/node_modules/.bin/node`,
  );
  const host: Host = {
    ...plain,
    shell: (script) => plain.shell(`PATH=$scratch/npm/node_modules/.bin:$PATH; ${script}`),
  };
  for (const script of [`clone=$PWD; cd /; ${fromGit.replace('/srv/cfha.git', '$clone')}`, fromTarball.join('; ')]) {
    await host.shell(script);
    await expectWorkingCommand(host, 'cfha');
    await expectOnlyCfha(host, '"$(npm root -g)"');
    await host.shell('npm uninstall -g cfha');
  }
}
