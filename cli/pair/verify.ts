// cfha verify for a pair. With a sites file, the paths come from the global.yaml of a site, and the password from the
// sites file.
import { dirname, resolve } from 'node:path';
import { readOrPrintProblems } from '../../region/file/file-without-passwords.ts';
import { parseSitesFile, type SitesFile } from '../../sites/bootstrap/sites-file.ts';
import { findOwnSite } from '../../sites/config/site.ts';
import type { DescribedPair } from '../../sites/remote/described-pair.ts';
import { fetchInstalledConfig } from '../../sites/remote/installed-config.ts';
import { withSites } from '../../sites/remote/site-reports.ts';
import type { DrillTerminal } from '../../verify/drills/terminal.ts';
import { verifyPairCommand, type VerifyPairCommandOptions } from '../../verify/sites/command.ts';

export async function verifyDescribedPair(
  pair: DescribedPair,
  options: VerifyPairCommandOptions,
  terminal: DrillTerminal,
): Promise<number> {
  if (options.list || pair.keys === undefined) return verifyPairCommand(options, terminal);
  const needsPassword = !options.static && options.passfile === undefined;
  const parse = (text: string) => parseSitesFile(text, dirname(resolve(pair.file)));
  const file = needsPassword ? readOrPrintProblems<SitesFile>(pair.file, terminal, parse) : { passwords: undefined };
  if (file === undefined) return 2;
  const spec = await withSites(pair, (sites) => fetchInstalledConfig(pair, sites));
  const host = { spec, secret: undefined, site: findOwnSite(spec) };
  return verifyPairCommand({ ...options, pair: host, password: file.passwords?.owner }, terminal);
}
