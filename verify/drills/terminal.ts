// Prints the progress of drills and asks for confirmation, for a region and for a pair of sites.
import type { Hosts } from '../../lib/host/hosts.ts';
import type { Output, Terminal } from '../../lib/host/terminal.ts';
import type { Drill } from './drill.ts';
import { runRecordedUndo } from './undo.ts';

/** `line` prompts the administrator and returns the typed line. `line` is undefined if there is no terminal. */
export type DrillTerminal = Terminal & { readonly line: ((question: string) => Promise<string>) | undefined };

/** Returns a function that prints a line with the time (UTC). */
export function createTimedLog({ err }: Pick<Output, 'err'>): (line: string) => void {
  return (line) => err(`${new Date().toISOString().slice(11, 19)} ${line}\n`);
}

type ConfirmationOptions = {
  readonly heading: string;
  /** What a change of the primary would lose. */
  readonly losses: readonly string[];
  /** The name that the administrator must type. */
  readonly name: string;
  readonly prompt: string;
  /** True with --yes: the administrator is not asked. */
  readonly yes: boolean;
};

/** Lists the drills, and returns true if the administrator types `name` or has passed --yes. */
export async function confirmDrills(
  drills: readonly Pick<Drill<never, never>, 'name' | 'breaks' | 'clients'>[],
  { heading, losses, name, prompt, yes }: ConfirmationOptions,
  { err, line }: DrillTerminal,
): Promise<boolean> {
  err(`${heading}\n`);
  for (const drill of drills)
    err(`  ${drill.name.padEnd(18)} breaks: ${drill.breaks}; clients wait: ${drill.clients}\n`);
  for (const loss of losses) err(`cfha: warning: in each drill that moves or crashes the primary, ${loss}\n`);
  if (yes) return true;
  if (line === undefined) err('cfha: there is no terminal to confirm the drills: add --yes\n');
  return line !== undefined && (await line(prompt)).trim() === name;
}

/** Runs on every host the stored script that undoes a drill's failure. Returns false if the script failed on any host. */
export async function undoOnHosts(hosts: Hosts, { out, err }: Output): Promise<boolean> {
  const results = await Promise.all(
    hosts.names.map(async (host) => ({ host, ...(await runRecordedUndo(hosts, host)) })),
  );
  for (const { host, code, stdout, stderr } of results) {
    if (code !== 0) err(`cfha: ${host}: not undone: ${stderr.trim() || 'no answer'}\n`);
    else out(stdout.includes('undone') ? `${host}: undone\n` : `${host}: nothing to undo\n`);
  }
  return results.every(({ code }) => code === 0);
}
