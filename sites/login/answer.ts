// `cfha sites answer`: the forced command of the other site's ssh key. sshd runs it instead of the command that the
// other site has sent.
import { readShortInput } from '../../lib/host/files/open-file.ts';
import { localExec } from '../../lib/host/processes/local.ts';
import { continueAsOwnCommand } from '../../lib/host/processes/own-executable.ts';
import type { Output } from '../../lib/host/terminal.ts';
import type { PairHost } from '../config/site.ts';
import { ownStatusVariable } from '../paths.ts';
import { printRefusal, readPairHost } from '../site-command.ts';
import { isScriptCall, parseSiteCall } from './calls.ts';

export const refusedCallText = 'the key of site_login permits only the calls between the sites';

/** Returns the read-only scripts that the other site may run here. */
type ScriptLister = (pair: PairHost) => readonly string[];

/** Runs the call that `line` requests, and ends with its exit code. Returns 2 for a line that is not permitted. */
export async function answerCommand(line: string, listScripts: ScriptLister, output: Output): Promise<number> {
  if (isScriptCall(line)) return runListedScript(listScripts, output);
  const call = parseSiteCall(line);
  if (call === undefined) return printRefusal(output, refusedCallText);
  return continueAsOwnCommand(['sites', ...call], { [ownStatusVariable]: '1' });
}

async function runListedScript(listScripts: ScriptLister, output: Output): Promise<number> {
  const sent = await readShortInput({ maxLength: 64 * 1024, timeoutMs: 20_000 });
  const pair = readPairHost({ config: undefined }, output, false);
  if (pair === undefined) return 2;
  const input = listScripts(pair).find((one) => one === sent);
  if (input === undefined)
    return printRefusal(output, `${refusedCallText}. Both sites need the same cfha and the same global.yaml`);
  // shellcheck disable=all -- each listed script is checked where it is declared
  const { code, stdout, stderr } = await localExec({ argv: ['sh', '-s'], input, timeoutMs: 60_000 });
  output.out(stdout);
  output.err(stderr);
  return code ?? 1;
}
