// Real processes that pass for a server's: shells that bear its name, in a directory that stands for the data
// directory.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach } from '@jest/globals';
import {
  findProcess,
  isAlive,
  listDescendants,
  listProcessesInDirectory,
  readCommandLine,
  sendSignal,
  type Process,
  type ServerIdentity,
} from '../../../../../lib/host/processes/processes.ts';

export type PretendServer = {
  readonly identity: ServerIdentity;
  readonly postmaster: Process;
  /** The children, and the commands that they run. */
  readonly descendants: readonly Process[];
};

/** The children that may outlive a postmaster, as shell commands. Each ends up in `sleep 600`. */
export const childScripts = {
  backend: `(exec -a 'postgres: app db [local] DELETE' ./postgres -c 'trap "" INT QUIT TERM; sleep 600; :')`,
  'child without a title': '(sleep 600; :)',
  'archiver whose command has left the data directory': `(exec -a 'postgres: archiver' ./postgres -c '(cd /; exec sleep 600); :')`,
  'logger with a command in its pipe': `sleep 600 2> >(exec -a 'postgres: main: logger ' ./postgres)`,
} as const;

const uid = process.geteuid?.() ?? 0;
const servers: PretendServer[] = [];

afterEach(() => {
  for (const { identity, descendants } of servers.splice(0)) {
    for (const one of [...listProcessesInDirectory(identity.data, uid), ...descendants]) sendSignal(one, 'SIGKILL');
    rmSync(identity.data, { recursive: true });
  }
});

/** Starts a postmaster that ends at SIGINT without telling its child, and returns when that child is ready. */
export async function startPretendServer(child: string): Promise<PretendServer> {
  const data = mkdtempSync(join(tmpdir(), 'cfha-server-'));
  copyFileSync('/bin/bash', join(data, 'postgres'));
  writeFileSync(
    join(data, 'server.sh'),
    `set -m; trap 'exit 0' INT; ${child} </dev/null & echo; while :; do read -t 0.05; done`,
  );
  const started = spawn(join(data, 'postgres'), ['server.sh'], { cwd: data, stdio: ['pipe', 'pipe', 'ignore'] });
  await once(started.stdout, 'data');
  const postmaster = findProcess(started.pid ?? 0);
  if (postmaster === undefined) throw new Error('the postmaster has not started');
  writeFileSync(join(data, 'postmaster.pid'), `${postmaster.pid}\n${data}\n`);
  const expected = ['sleep 600', ...(child.includes('exec -a') ? ['postgres: '] : [])];
  const runs = (start: string) => listDescendants(postmaster).some((one) => readCommandLine(one).startsWith(start));
  await waitFor(() => expected.every(runs));
  const server = { identity: { data, uid, programs: data }, postmaster, descendants: listDescendants(postmaster) };
  servers.push(server);
  return server;
}

export async function killPostmaster({ postmaster }: PretendServer): Promise<void> {
  sendSignal(postmaster, 'SIGKILL');
  await waitFor(() => !isAlive(postmaster));
}

export const waitForEnd = ({ descendants }: PretendServer): Promise<void> => waitFor(() => !descendants.some(isAlive));

/** Jest's time limit ends the wait. */
export async function waitFor(holds: () => boolean): Promise<void> {
  while (!holds()) await sleep(10, undefined, { ref: false });
}
