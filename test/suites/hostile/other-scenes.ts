// The same for what is not the agent: the acts of the pair of sites, and the programs that bootstrap runs on a node.
import { join } from 'node:path';
import { act, monitor, vip, type Step } from '../../harness/agent/scenario.ts';
import { pair } from '../../harness/agent/scenarios/golden.ts';
import { dataFolder, socketFolder, type Side } from '../../harness/agent/side.ts';
import { scenes, type Scene } from './scenes.ts';

const both: readonly Step[] = [act('start', 'n1'), act('promote', 'n1'), vip('n1'), act('start', 'n2'), monitor('n2')];
const program = (file: string): readonly string[] => [
  process.execPath,
  '--no-warnings',
  // Hundreds of calls load the same TypeScript files.
  `--import=data:text/javascript,import m from 'node:module'; m.enableCompileCache('/run/compiled')`,
  join(import.meta.dirname, file),
];

/** n2 is the second site, and reaches the first through its socket. */
function specOf(side: Side): string {
  const site = (node: string) => ({ host: node, address: socketFolder(side, node) });
  return JSON.stringify({
    first: site('n1'),
    second: site('n2'),
    database: {
      name: 'postgres',
      user: 'postgres',
      replication_user: 'postgres',
      passfile: join(side.root, 'passfile'),
      password_auth: 'password',
    },
    postgres: {
      programs: side.rig.programs,
      data: dataFolder(side, 'n2'),
      port: 5432,
      user: 'postgres',
      service: 'postgresql',
    },
    failover: { failures: 2, interval: 60 },
    gate: { firewall: 'nftables' },
    ssh: { user: 'root', port: 22 },
  });
}

const ofPair = (name: string, one: string, more: Partial<Scene> = {}): Scene => ({
  name: `the pair: ${name}`,
  parameters: pair('async'),
  before: both,
  action: one,
  node: 'n2',
  exit: 0,
  limitMs: 20_000,
  program: (side) => [...program('pair-acts.ts'), one, specOf(side)],
  ...more,
});

const ofScripts = (name: string, one: string, more: Partial<Scene> = {}): Scene => ({
  name,
  parameters: pair('async'),
  before: [...both, act('stop', 'n1'), act('stop', 'n2')],
  action: one,
  node: 'n1',
  exit: 0,
  limitMs: 70_000,
  program: (side) => [
    ...program('script-acts.ts'),
    one,
    dataFolder(side, 'n1'),
    socketFolder(side, 'n1'),
    side.rig.programs,
  ],
  ...more,
});

const running = { before: [act('start', 'n1'), act('promote', 'n1')], looksOnly: true } as const;

const otherScenes: readonly Scene[] = [
  ofPair('a look at its server', 'look'),
  ofPair('the files of a standby', 'settle', { before: [...both, act('stop', 'n2')] }),
  ofPair('a copy of the other site takes the place of the data', 'copy', { before: [...both, act('stop', 'n2')] }),
  ofScripts('bootstrap: programs on a node that has data', 'settings'),
  ofScripts('bootstrap: a data directory is adapted, and a new one is made', 'directories'),
  ofScripts('bootstrap: the look at a running server', 'look', running),
  ofScripts('verify and report: the look at a running server', 'report', running),
];

export const allScenes: readonly Scene[] = [...scenes, ...otherScenes];
