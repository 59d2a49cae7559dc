// Finds the cause of a failure in the output of a fence agent. Pure.
import { cleanLine } from '../../host/foreign-text.ts';
import { maskSecrets } from '../../host/log.ts';

/**
 * Returns the agent's last two errors as one line, or else its last line, which in a traceback is the exception.
 * Debugging output is never returned, because it may have a session's key.
 */
export function summariseAgentError(stderr: string, secrets: readonly string[]): string | undefined {
  const lines = maskSecrets(stderr, secrets)
    // fence_vmware_soap puts these words before every error of a login, also before a timeout or a wrong password.
    .replaceAll('Server side certificate verification failed: ', '')
    // The first call of net-snmp on a host prints this line before its error.
    .replaceAll(/Created directory: \S+\n/g, '')
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && !/\b(DEBUG|INFO):|Please use '-h'/.test(line));
  const errors = [...new Set(lines.flatMap((line) => /\bERROR:(?:root:)? *(.+)/.exec(line)?.[1] ?? []))];
  const text = errors.length > 0 ? errors.slice(-2).join('; ') : lines.at(-1);
  return text && cleanLine(text, 300);
}

/**
 * Returns the error of the last fence agent in a part of Pacemaker's log. Pacemaker 2.0 to 3.0 logs
 * `AGENT[PID] stderr: [ LINE ]` (lib/fencing, log_action).
 */
export function parseLoggedAgentError(log: string, secrets: readonly string[]): string | undefined {
  const lines = [...log.matchAll(/\b(fence_\w+)\[(\d+)\] stderr: \[ (.*) \]$/gm)];
  const [, agent = '', pid] = lines.at(-1) ?? [];
  const stderr = lines.flatMap(([, , of, text]) => (of === pid ? [text] : [])).join('\n');
  // Pacemaker also logs the warnings of an agent that succeeds.
  const error = /error|fail|unable|cannot|timed out/i.test(stderr) ? summariseAgentError(stderr, secrets) : undefined;
  return error && `${agent}: ${error}`;
}
