// `cfha sites pause-step`: this host's part of `cfha pause` and `cfha resume`.
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { deleteFile } from '../../lib/host/files/disk.ts';
import { readShortInput } from '../../lib/host/files/open-file.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { parseJson } from '../../lib/json.ts';
import { formatLocalTime } from '../../status/judge/cluster/pause-text.ts';
import { waitForSiteLock } from '../commands/job.ts';
import { findOwnHost, type Site } from '../config/site.ts';
import { pauseFile } from '../paths.ts';
import { runAtSite, type CommandTerminal } from '../site-command.ts';
import { wakeWatch } from '../site/saved-state.ts';
import { lookAtSiteForCommand } from '../site/site-facts.ts';
import { pauseRequestSchema, type PauseRequest, type PauseState } from './messages.ts';
import { readSitePause, writeSitePause } from './record.ts';
import { predictSiteReaction } from './rules.ts';

/** Reads a `PauseRequest`, and prints a `PauseState`. Never exits with 2, which cfha 1.3.0 takes for "not paused". */
export async function pauseStepCommand(terminal: CommandTerminal): Promise<number> {
  const work = async (site: Site): Promise<number> => {
    const input = await readShortInput({ maxLength: 8192, timeoutMs: 20_000 });
    const { data: request } = pauseRequestSchema.safeParse(parseJson(input));
    if (request === undefined) throw new OperationalError('the request is not understood: run cfha upgrade-cfha');
    if (request.do === 'resume') endPause(site);
    const busyWith = request.do === 'pause' ? await beginPause(site, request) : undefined;
    // cfha 1.3.0 requires `isWatchOutdated`.
    terminal.out(`${JSON.stringify({ ...(await lookAtPause(site)), busyWith, isWatchOutdated: false })}\n`);
    return 0;
  };
  return Math.min(1, await runAtSite({ config: undefined }, terminal, { log: 'cfha-global', work }));
}

/**
 * The site's lock shows that the watch has ended the look which began before the pause. Returns a program that keeps
 * the lock.
 */
async function beginPause(
  site: Site,
  { ms, by, why }: Extract<PauseRequest, { do: 'pause' }>,
): Promise<string | undefined> {
  const now = timeOfDayMs();
  writeSitePause({ since: readSitePause()?.since ?? now, until: now + ms, by, why });
  site.log(['INFO', `Paused by ${by} until ${formatLocalTime(now + ms)}: ${why}`]);
  const lock = await waitForSiteLock('cfha pause');
  if ('holder' in lock) return lock.holder;
  lock.release();
  return undefined;
}

function endPause(site: Site): void {
  deleteFile(pauseFile);
  site.log(['INFO', 'An administrator has ended the pause']);
  wakeWatch();
}

async function lookAtPause(site: Site): Promise<PauseState> {
  const facts = await lookAtSiteForCommand(site);
  return {
    host: findOwnHost(site).host,
    server: facts.server,
    isPaused: facts.isPaused === true,
    reaction: predictSiteReaction(facts),
  };
}
