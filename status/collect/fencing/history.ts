// Reads Pacemaker's history of fencing, and the error of a fence agent that has failed on this node.
import type { Exec } from '../../../lib/host/processes/exec.ts';
import type { View } from '../../../lib/pacemaker/cib/region-view.ts';
import { fenceHistoryArgv, parseFenceHistory, type FenceEvent } from '../../../lib/pacemaker/fencing/history.ts';
import { parseLoggedAgentError } from '../../../lib/pacemaker/fencing/agent-error.ts';
import {
  findBlockingFencings,
  selectAttemptToExplain,
  type FenceHistoryFacts,
} from '../../judge/fencing/failed-fencing.ts';
import type { Problem } from '../../judge/finding.ts';
import { wordFinding, type Worded } from '../../report/wording.ts';
import { revealSecrets } from './device-files.ts';
import { readRegion } from '../cib-query.ts';
import { timeOfDayMs } from '../../../lib/host/clock.ts';

const limitMs = 5000;
/** An agent's output belongs to a failed fencing if it was logged at most this long before the fencing's end. */
const attemptSeconds = 60;

export async function readFenceHistory(view: View, exec: Exec): Promise<FenceHistoryFacts> {
  const history = await exec({ argv: fenceHistoryArgv, timeoutMs: limitMs });
  if (history.code !== 0) return { fencing: undefined, isFencerSilent: true };
  const fencing = parseFenceHistory(history);
  const attempt = selectAttemptToExplain(fencing, new Date());
  return { fencing, fenceAgentError: attempt && (await readAgentError(attempt, view, exec)) };
}

export async function readBlockingFencings(resource: string, exec: Exec): Promise<readonly Worded<Problem>[]> {
  const view = await readRegion(exec, resource);
  return findBlockingFencings(view, { ...(await readFenceHistory(view, exec)), now: new Date() }).map(wordFinding);
}

async function readAgentError(
  { endedMs = timeOfDayMs() }: FenceEvent,
  view: View,
  exec: Exec,
): Promise<string | undefined> {
  const ended = Math.ceil(endedMs / 1000);
  const period = [`--since=@${ended - attemptSeconds}`, `--until=@${ended + 2}`];
  const { stdout } = await exec({
    argv: [
      'journalctl',
      '--merge',
      '--output=cat',
      '--priority=warning',
      ...period,
      '_SYSTEMD_UNIT=pacemaker.service',
      '_UID=0',
    ],
    timeoutMs: limitMs,
  });
  const devices = view.fenceSetup.devices.map(revealSecrets);
  return parseLoggedAgentError(
    stdout,
    devices.flatMap(({ secrets }) => secrets),
  );
}
