// dpkg and rpm on a node.
import { copyFileSync } from 'node:fs';
import { extname, join } from 'node:path';
import type { Stage } from '../region/stage.ts';
import { shell } from '../region/words.ts';
import { nodeFiles } from '../testbed/layout.ts';
import type { Packages } from './packages.ts';

/** `install` is a shell command that also upgrades and downgrades; it reads the file that `copyTo` has written. */
export type PackageTool = Readonly<{ kind: keyof Packages; install: string; remove: string }>;

export const packageTools = {
  dpkg: { kind: 'deb', install: 'dpkg -i /root/cfha.deb', remove: 'dpkg --remove cfha' },
  // Debian's libraries are not in rpm's database.
  rpm: { kind: 'rpm', install: 'rpm -U --oldpackage --nodeps /root/cfha.rpm', remove: 'rpm -e cfha' },
  dnf: { kind: 'rpm', install: 'dnf -qy install /root/cfha.rpm', remove: 'rpm -e cfha' },
} as const satisfies Record<string, PackageTool>;

/** Copies a package to a node, as /root/cfha.deb or /root/cfha.rpm. */
export function copyTo(stage: Stage, node: string, file: string): void {
  copyFileSync(file, join(nodeFiles(stage.testbed.layout, node).root, `root/cfha${extname(file)}`));
}

export async function installPackage(
  stage: Stage,
  node: string,
  { tool, packages }: Readonly<{ tool: PackageTool; packages: Packages }>,
): Promise<void> {
  copyTo(stage, node, packages[tool.kind]);
  await shell(stage, node, tool.install);
  stage.say(`     ${node}: ${(await shell(stage, node, 'cfha --version')).trim()}`);
}
