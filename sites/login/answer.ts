// `cfha sites answer`: the forced command of the other site's ssh key. sshd runs it instead of the command that the
// other site has sent.
import { readShortInput } from '../../lib/host/files/open-file.ts';
import type { Argv, Command } from '../../lib/host/processes/exec.ts';
import { localExec } from '../../lib/host/processes/spawn.ts';
import { continueAsOwnCommand } from '../../lib/host/processes/own-executable.ts';
import type { Output } from '../../lib/host/terminal.ts';
import type { PairHost } from '../config/site.ts';
import { printRefusal, readPairHost } from '../site-command.ts';
import { parseReadingCall, parseSiteCall } from './calls.ts';

export const refusedCallText = 'the key of site_login permits only the calls between the sites';

/** Returns the read-only commands that the other site may run here. */
type CommandLister = (pair: PairHost) => readonly Command[];

/** Runs the call that `line` requests, and ends with its exit code. Returns 2 for a line that is not permitted. */
export async function answerCommand(line: string, listCommands: CommandLister, output: Output): Promise<number> {
  const reading = parseReadingCall(line);
  if (reading !== undefined) return runListedCommand(reading, listCommands, output);
  const call = parseSiteCall(line);
  if (call === undefined) return printRefusal(output, refusedCallText);
  return continueAsOwnCommand(['sites', ...call], {});
}

async function runListedCommand(wanted: Argv, listCommands: CommandLister, output: Output): Promise<number> {
  const sent = await readShortInput({ maxLength: 64 * 1024, timeoutMs: 20_000 });
  const pair = readPairHost({ config: undefined }, output, false);
  if (pair === undefined) return 2;
  const command = listCommands(pair).find(({ argv, input = '' }) => argv.join() === wanted.join() && input === sent);
  if (command === undefined)
    return printRefusal(output, `${refusedCallText}. Both sites need the same cfha and the same global.yaml`);
  const { code, stdout, stderr } = await localExec({ ...command, timeoutMs: 60_000 });
  output.out(stdout);
  output.err(stderr);
  return code ?? 1;
}
