// A scene as it can be put back before every call: its files below an overlay, and the servers that ran.
import { execFileSync } from 'node:child_process';
import { chownSync, mkdirSync, readdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { kill } from '../../harness/agent/call.ts';
import { environment, metaAttributes } from '../../harness/agent/pacemaker.ts';
import { postmaster, settle } from '../../harness/agent/servers.ts';
import { dataFolder, makeSide, nodeFolder, rootsPlace, type Rig, type Side } from '../../harness/agent/side.ts';
import { cover, type Overlay } from './paths/overlay.ts';
import { secretText } from './paths/victims.ts';
import type { Scene } from './scenes.ts';

export type Stage = {
  readonly scene: Scene;
  readonly side: Side;
  readonly overlay: Overlay;
  /** The nodes whose servers run when the action is called. */
  readonly servers: readonly string[];
  /** A file of root on the same file system: a shape may be a second name of it. */
  readonly linked: string;
  readonly env: Readonly<Record<string, string>>;
};

/** Plays what comes before, and freezes it. */
export async function freeze(rig: Rig, scene: Scene, root: string): Promise<Stage> {
  const side = await makeSide({ rig, agent: 'ours', root, nodes: ['n1', 'n2'], parameters: scene.parameters });
  for (const step of scene.before) {
    await step.run(side);
    await settle(side);
  }
  const servers = side.nodes.filter((node) => postmaster(side, node) !== undefined);
  for (const node of servers) control(side, node, ['-m', 'fast', 'stop']);
  await endProcesses();
  for (const node of side.nodes) giveHome(side, node);
  const linked = join(root, 'linked');
  writeFileSync(linked, secretText, { mode: 0o600 });
  const records = join(rootsPlace, root);
  mkdirSync(records, { recursive: true });
  execFileSync('cp', ['-a', records, `${root}-records`]);
  return { scene, side, servers, linked, env: envOf(side, scene), overlay: cover(root, `${root}-changes`) };
}

/** The node's folder becomes the server user's home; Pacemaker's programs lie where only root writes. */
function giveHome(side: Side, node: string): void {
  const own = join(side.root, 'tools', node);
  mkdirSync(own, { recursive: true });
  renameSync(join(nodeFolder(side, node), 'sbin'), join(own, 'sbin'));
  rmSync(join(nodeFolder(side, node), 'agent.log'), { force: true });
  const state = join(side.root, 'tools/state');
  rmSync(state, { force: true });
  symlinkSync('../state', state);
  chownSync(nodeFolder(side, node), side.rig.owner.uid, side.rig.owner.gid);
}

function envOf(side: Side, { action, node, env, limitMs }: Scene): Readonly<Record<string, string>> {
  const sbin = join(side.root, 'tools', node, 'sbin');
  const all = environment(side, node, { ...metaAttributes(side, action, action === 'monitor' ? 4000 : 0), ...env });
  const path = all['PATH']?.split(':').slice(1).join(':') ?? '';
  return { ...all, PATH: `${sbin}:${path}`, HA_SBIN_DIR: sbin, OCF_RESKEY_CRM_meta_timeout: String(limitMs) };
}

function control(side: Side, node: string, words: readonly string[]): void {
  const data = dataFolder(side, node);
  const argv = [
    '-u',
    'postgres',
    '--',
    `${side.rig.programs}/pg_ctl`,
    '-s',
    '-D',
    data,
    '-w',
    '-l',
    join(nodeFolder(side, node), 'pg.log'),
  ];
  execFileSync('runuser', [...argv, ...configured(side, node), ...words], { cwd: '/', stdio: 'ignore' });
}

function configured(side: Side, node: string): readonly string[] {
  const config = side.parameters['config']?.replaceAll('@node', nodeFolder(side, node));
  return config === undefined ? [] : ['-o', `-c config_file=${config}`];
}

/** The files as they were, with the records in root's own directories, and the servers. */
export async function restore(stage: Stage): Promise<void> {
  await endProcesses();
  stage.overlay.restore();
  rmSync('/run/cfpgsql', { recursive: true, force: true });
  const { root } = stage.side;
  rmSync(join(rootsPlace, root), { recursive: true, force: true });
  execFileSync('cp', ['-a', `${root}-records`, join(rootsPlace, root)]);
  for (const name of readdirSync('/dev/shm')) rmSync(join('/dev/shm', name), { force: true });
  for (const node of stage.servers) control(stage.side, node, ['start']);
}

/** Ends everything in this namespace of processes but this program and the first process. */
export async function endProcesses(): Promise<void> {
  const others = () =>
    readdirSync('/proc')
      .filter((name) => /^\d+$/.test(name))
      .map(Number)
      .filter((pid) => pid !== 1 && pid !== process.pid);
  for (let pids = others(); pids.length > 0; pids = others()) {
    pids.forEach(kill);
    await sleep(1);
  }
}
