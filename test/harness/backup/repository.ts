// This host as the one node of a region with `backup.repository`: the preflight and the goals of bootstrap, without
// Pacemaker.
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { buildRegionContext, type RegionContext } from '../../../bootstrap/context.ts';
import { secretInput } from '../../../lib/host/secrets/secret-input.ts';
import { readSecrets } from '../../../region/file/passwords.ts';
import {
  buildArchivingProvedGoal,
  buildRepositoryConfiguredGoal,
  buildStanzaCreatedGoal,
} from '../../../bootstrap/backup/repository/goals.ts';
import { findRepository, repositoryFiles } from '../../../region/repository/repository.ts';
import { regionBackupSchema } from '../../../region/file/schema/repository.ts';
import { collectArchiveFindings } from '../../../bootstrap/source/restore/preflight.ts';
import type { Hosts } from '../../../lib/host/hosts.ts';
import { localExec } from '../../../lib/host/processes/spawn.ts';
import { contextOf, describeMessage, look, reach } from '../bootstrap/server.ts';
import type { Instance } from '../postgres/instance.ts';
import { installPackages } from '../suite/debian-packages.ts';
import { expect } from '../waiting.ts';
import { makeFolder, type World } from './servers.ts';

/** Gives the case an empty /etc/cfha, in the suite's own mount namespace. */
export async function withNodeFiles(world: World, play: () => Promise<void>): Promise<void> {
  installPackages({ pgbackrest: '/usr/bin/pgbackrest', zstd: '/usr/bin/zstd' });
  makeFolder(join(world.root, '.cfha'));
  mkdirSync('/etc/cfha', { recursive: true });
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'mode=755', 'settings', '/etc/cfha']);
  world.settings = {
    archive: undefined,
    backup: { pgbackrest: 'dc1', scratch: world.root },
    pgbackrestConfig: repositoryFiles.config,
  };
  await play().finally(() => execFileSync('umount', ['--lazy', '/etc/cfha']));
}

/** Returns the passwords of a context, with the credentials of the repositories that its file names. */
export function addCredentials({ spec, passwords }: RegionContext): RegionContext['passwords'] {
  const file = { backup: spec.backup, postgres: { source: spec.postgres.source } };
  const read = readSecrets(file, '/', secretInput).passwords();
  expect(!('problem' in read), 'the credentials cannot be read');
  return { ...passwords, repositories: read.repositories ?? {} };
}

/** `repository`: the value of `backup.repository`. */
export function describeNode(world: World, { folder, data, rig }: Instance, repository: object): RegionContext {
  const plain = contextOf({ root: folder, port: 5432, bindir: rig.programs }, { data });
  const spec = { ...plain.spec, nodes: plain.spec.nodes.slice(0, 1), backup: regionBackupSchema.parse({ repository }) };
  return buildRegionContext({
    ...plain,
    spec,
    passwords: addCredentials({ ...plain, spec }),
    layout: { ...plain.layout, home: world.root },
    executable: { ...plain.executable, path: world.cfha },
  });
}

export async function runPreflight(context: RegionContext): Promise<readonly string[]> {
  const hosts: Pick<Hosts, 'run'> = { run: (_, command) => localExec(command) };
  return (await collectArchiveFindings({ context, hosts }, await look(context))).map(describeMessage);
}

/** Returns what the commands did. */
export function setUpRepository(context: RegionContext): Promise<readonly string[]> {
  const repository = findRepository(context.spec);
  expect(repository !== undefined, 'the region has no repository');
  const goals = [buildRepositoryConfiguredGoal, buildStanzaCreatedGoal, buildArchivingProvedGoal];
  return reach(
    context,
    goals.map((build) => build(context, repository)),
  );
}
