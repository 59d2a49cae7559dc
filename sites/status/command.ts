// The status on a site: its report for another host, and the pair for `cfha check`.
import { readOwnServer } from '../../status/collect/server/own-server.ts';
import type { CheckedState } from '../../status/present/check/services.ts';
import { createSiteViewReader } from '../commands/status.ts';
import { runAtSite, type CommandTerminal, type ConfigOption } from '../site-command.ts';
import { buildPairAnswers } from './answers.ts';
import { buildSiteContext } from './collect/server.ts';
import { judgePairFromSite, readInstalledSite } from './own-site.ts';
import { formatStatusJson } from './status-json.ts';

/** Asks no further host, or the calls could form a loop. */
export function printSiteView(options: ConfigOption, terminal: CommandTerminal): Promise<number> {
  return runAtSite(options, terminal, {
    log: 'cfha-global-status',
    work: async (site) => {
      const { json, code } = formatStatusJson(await createSiteViewReader({ commitsRemotely: false })(site));
      terminal.out(`${json}\n`);
      return code;
    },
  });
}

export async function readCheckedSite({ err }: Pick<CommandTerminal, 'err'>): Promise<CheckedState> {
  const site = await readInstalledSite((text) => err(`${text}\n`));
  const status = buildPairAnswers(await judgePairFromSite(site));
  const context = buildSiteContext(site);
  const { local: server, certificateExpiry } = await readOwnServer(context);
  return { status, parameters: context.call.parameters, own: { server, certificateExpiry }, now: new Date() };
}
