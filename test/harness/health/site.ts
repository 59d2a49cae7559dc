// Servers with cfha serve beside them, asked as a traffic manager asks.
import { spawn, type ChildProcess } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { get } from 'node:http';
import { join } from 'node:path';
import { ourAgent } from '../agent/programs.ts';
import type { Rig } from '../agent/side.ts';
import { copied, follow, port, postgres, start, stop, type Instance, makeRoot } from '../postgres/instance.ts';
import { becomesTrue, waitUntil } from '../waiting.ts';

export type Served = { readonly instance: Instance; readonly port: number; serve: ChildProcess };
export type Site = {
  readonly rig: Rig;
  readonly root: string;
  readonly all: Served[];
  readonly others: ChildProcess[];
};

/** Every test and every server in it has ports of its own. */
let nextPort = 18_000;
export const freePort = (): number => nextPort++;

export function makeSite(rig: Rig, name: string): Site {
  const root = makeRoot(rig, name);
  return { rig, root, all: [], others: [] };
}

export async function endSite({ all, others, root }: Site): Promise<void> {
  for (const child of [...others, ...all.map(({ serve }) => serve)]) child.kill('SIGKILL');
  for (const { instance } of all) {
    wake(instance);
    await stop(instance, 'immediate').catch(() => undefined);
  }
  rmSync(root, { recursive: true, force: true });
}

export const cfha = (): string => ourAgent().replace(/cfpgsql$/, 'cfha');

/** As its unit would run it: as root here, it becomes the server's user itself. */
export function serve(instance: Instance, at: number, options: readonly string[] = []): ChildProcess {
  const where = ['--socket', instance.folder, '--server-port', `${port}`, '--port', `${at}`, '--address', '127.0.0.1'];
  return spawn(cfha(), ['serve', '--user', 'postgres', ...where, ...options], {
    cwd: '/',
    stdio: ['ignore', 'ignore', 'inherit'],
  });
}

async function served(site: Site, instance: Instance): Promise<Served> {
  const at = freePort();
  const one = { instance, port: at, serve: serve(instance, at) };
  site.all.push(one);
  await waitUntil('cfha serve answers', async () => (await probe(one, '/health')).status === 200, 20);
  return one;
}

export async function primary(site: Site): Promise<Served> {
  const instance = await copied(site.rig, 'primary', { data: site.rig.base, root: site.root });
  await start(instance);
  return served(site, instance);
}

export async function standbyOf(site: Site, of: Served, name = 'standby'): Promise<Served> {
  const backup = join(site.root, 'backup');
  const { code, err } = await postgres(site.rig, [
    'pg_basebackup',
    '-D',
    backup,
    '-h',
    of.instance.folder,
    '-c',
    'fast',
  ]);
  if (code !== 0) throw new Error(err);
  const instance = await copied(site.rig, name, { data: backup, root: site.root });
  follow(instance, of.instance);
  await start(instance);
  return served(site, instance);
}

export type Probed = { readonly status: number; readonly body: Readonly<Record<string, unknown>>; readonly ms: number };

/** Status 0: no answer at all. */
export function probe({ port: at }: Pick<Served, 'port'>, path: string): Promise<Probed> {
  const began = performance.now();
  return new Promise((resolve) => {
    const end = (status: number, text: string): void =>
      resolve({ status, body: JSON.parse(text === '' ? '{}' : text) as Probed['body'], ms: performance.now() - began });
    const request = get({ host: '127.0.0.1', port: at, path, agent: false, timeout: 5000 }, (response) => {
      let text = '';
      response.setEncoding('utf8').on('data', (part: string) => (text += part));
      response.on('end', () => end(response.statusCode ?? 0, text));
    });
    request.on('timeout', () => request.destroy());
    request.on('error', () => end(0, ''));
  });
}

/** Waits until a path has that status, and returns the milliseconds that this took. */
export async function untilAnswer(one: Served, path: string, status: number, seconds = 20): Promise<number> {
  const began = performance.now();
  const hasStatus = async () => (await probe(one, path)).status === status;
  if (await becomesTrue(hasStatus, { seconds, everyMs: 20 })) return performance.now() - began;
  throw new Error(`${path} is not ${status} within ${seconds} s, but ${JSON.stringify((await probe(one, path)).body)}`);
}

export function postmaster({ data }: Instance): number {
  return Number(readFileSync(join(data, 'postmaster.pid'), 'utf8').split('\n')[0]);
}

function wake(instance: Instance): void {
  try {
    process.kill(postmaster(instance), 'SIGCONT');
  } catch {
    // it does not run
  }
}
