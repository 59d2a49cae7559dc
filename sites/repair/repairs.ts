// Carries out the watch's repairs of this site's server, and records the last one for the status.
import { monotonicMs } from '../../lib/host/clock.ts';
import { deleteFile, readText } from '../../lib/host/files/disk.ts';
import { findOwnExecutable } from '../../lib/host/processes/own-executable.ts';
import { isUnitActive, isUnitActiveArgv, transientUnitArgv } from '../../lib/host/processes/systemd.ts';
import { parseJson } from '../../lib/json.ts';
import type { Site } from '../config/site.ts';
import { handoverMarkFile, rejoinMarkFile } from '../paths.ts';
import type { Facts } from '../rules/facts.ts';
import {
  hasHandoverEnded,
  isServerHealed,
  paceRepair,
  type RepairAttempt,
  type RepairPace,
} from '../rules/serving/repair.ts';
import { runProgram } from '../site/programs.ts';
import { writePublicFile } from '../site/public-file.ts';
import { wakeWatch } from '../site/saved-state.ts';
import { killSiteOrphans } from '../site/server-stop.ts';
import { takeStep } from '../site/steps.ts';
import { recordSiteEvent } from '../status/history.ts';

import * as z from 'zod';

export const rejoinUnitName = 'cfha-global-rejoin.service';
const attemptFile = '/run/cfha-global/repair.json';
const attemptSchema = z.object({ repair: z.enum(['restart', 'rejoin']), count: z.number(), atMs: z.number() });

/** Returns the watch's last attempt; undefined once the server has healed. */
export const readRepairAttempt = (): RepairAttempt | undefined =>
  attemptSchema.safeParse(parseJson(readText(attemptFile))).data;

/** In a region, the agent and the watcher kill them. */
const mayHaveOrphans = ({ server, region, isPaused }: Facts): boolean =>
  server === 'stopped' && region === undefined && isPaused !== true;

function deleteObsoleteMarks(facts: Facts): void {
  if (facts.isRejoinUnfinished === true && isServerHealed(facts)) deleteFile(rejoinMarkFile);
  if (facts.isHandingOver === true && hasHandoverEnded(facts)) deleteFile(handoverMarkFile);
}

/** Returns the function that follows each look of the watch, with the site's lock. */
export function createRepairer(site: Site): (facts: Facts) => Promise<void> {
  let pace: RepairPace = { last: readRepairAttempt() };
  const keep = (next: RepairPace): void => {
    if (next.last !== pace.last) writePublicFile(attemptFile, `${JSON.stringify(next.last ?? null)}\n`);
    pace = next;
  };
  return async (facts) => {
    deleteObsoleteMarks(facts);
    if (mayHaveOrphans(facts)) await killSiteOrphans(site);
    const { due, ...next } = paceRepair(pace, facts, monotonicMs());
    keep(next);
    if (due === 'rejoin') await startRejoin(site);
    if (due !== 'restart') return;
    await restartServer(site, facts);
    // That was no crash, so it must not delay the restart after a real one.
    if (facts.isHandingOver === true) keep({});
  };
}

async function restartServer(site: Site, { startsAs, isHandingOver = false }: Facts): Promise<void> {
  site.log([
    'WARNING',
    isHandingOver
      ? 'A switchover has stopped the local database, and promoted no site: starting it again'
      : `The local database has crashed: starting it again as a ${startsAs}`,
  ]);
  await takeStep({ do: 'start server' }, site);
  const cause = isHandingOver ? 'a switchover has died' : 'PostgreSQL has crashed';
  if (startsAs === 'primary') recordSiteEvent(site, { kind: 'restart', cause });
  wakeWatch();
}

/** A rejoin may take hours, and needs rights that the watch lacks. So it has a unit of its own. */
async function startRejoin(site: Site): Promise<void> {
  site.log(['WARNING', `This site does not follow the primary: starting ${rejoinUnitName}`]);
  const command = [findOwnExecutable() ?? 'cfha', 'sites', 'auto-rejoin'] as const;
  await runProgram(site, transientUnitArgv([`--unit=${rejoinUnitName}`], command), 20);
}

export const isAutomaticRejoinRunning = async ({ exec }: Site): Promise<boolean> =>
  isUnitActive(await exec({ argv: isUnitActiveArgv(rejoinUnitName), timeoutMs: 20_000 }));
