// Keeps the primary from returning to the preferred node between two drills.
import { dirname } from 'node:path';
import { drillMarkFile, drillMarkHours } from '../../lib/changes/marks.ts';
import { runScript, type Hosts } from '../../lib/host/hosts.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { View } from '../../lib/pacemaker/cib/region-view.ts';
import { readPreference } from '../../lib/pacemaker/placement/preference.ts';
import type { DrillContext } from '../drills/system.ts';

/** Returns the nodes on which the script has failed, each with its error. */
async function runEverywhere(hosts: Hosts, text: string): Promise<readonly string[]> {
  const run = async (node: string): Promise<readonly string[]> => {
    const { code, stderr, failure } = await runScript(hosts, node, { text, seconds: 30 });
    return code === 0 ? [] : [`${node}: ${failure ?? stderr.trim()}`];
  };
  return (await Promise.all(hosts.names.map(run))).flat();
}

export async function withDrillMark<T>(
  { hosts, log }: Pick<DrillContext, 'hosts' | 'log'>,
  view: View,
  drills: () => Promise<T>,
): Promise<T> {
  if (readPreference(view.meta) === undefined) return drills();
  const folder = dirname(drillMarkFile);
  try {
    const failures = await runEverywhere(
      hosts,
      `mkdir -p ${folder} && touch ${drillMarkFile} && sync ${drillMarkFile} ${folder}\n`,
    );
    if (failures.length > 0) throw new OperationalError(`${drillMarkFile} cannot be written: ${failures.join('; ')}`);
    return await drills();
  } finally {
    for (const failure of await runEverywhere(hosts, `rm -f ${drillMarkFile}\n`))
      log(
        `${drillMarkFile} remains, and prevents a return to the preferred primary for ${drillMarkHours} hours: ${failure}`,
      );
  }
}
