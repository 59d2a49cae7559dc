// What earlier releases have stored, as their own code has written it to test/recordings/stored.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Facts, HostFacts } from '../../../bootstrap/look/facts.ts';
import type { Command, Goal } from '../../../bootstrap/engine/goal.ts';

export const storedFolder = join(import.meta.dirname, '../../recordings/stored');

/** The commits of the recorded releases. */
export const storedReleases = readdirSync(storedFolder).filter((name) => !name.includes('.'));

/** The recorded files take their passwords from this environment. */
export const storedEnvironment = { PASSWORD: 'a-password-for-the-recordings-of-releases' };

export const storedRepositories = { own: { key: storedEnvironment.PASSWORD, secretKey: '', ca: '' } };

/**
 * `keys`: a region file. `spec`: what the release has read from it. The rest is what that release's bootstrap has made
 * of it.
 */
export type BuiltRegion = Readonly<{
  keys: object;
  spec: object;
  files: Readonly<Record<string, HostFacts['files']>>;
  host: Pick<HostFacts, 'units' | 'corosync' | 'access'>;
  configuration: Partial<NonNullable<HostFacts['cluster']>['configuration']>;
  grants: readonly string[];
}>;

export function readStored(release: string, name: string): unknown {
  return JSON.parse(readFileSync(join(storedFolder, release, `${name}.json`), 'utf8'));
}

export const readBuiltRegions = (release: string) =>
  readStored(release, 'regions') as Readonly<Record<string, BuiltRegion>>;

type SimulatedHosts = Readonly<{ facts: Facts; act: (command: Command) => Promise<unknown> }>;

/**
 * Runs and returns the commands of each unreached goal. Unlike bootstrap, continues after a command that the hosts do
 * not simulate.
 */
export async function runGoalCommands(hosts: SimulatedHosts, goals: readonly Goal[]): Promise<readonly Command[]> {
  const commands: Command[] = [];
  for (const goal of goals)
    for (const command of goal.lacks(hosts.facts).length === 0 ? [] : goal.commands(hosts.facts)) {
      commands.push(command);
      await hosts.act(command);
    }
  return commands;
}
