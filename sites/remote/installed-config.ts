// Reads the global.yaml that the sites work with. The administrator's file may lack its paths, or have changes that are
// not applied yet.
import type { Hosts } from '../../lib/host/hosts.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { formatLastOutputLines } from '../../lib/jobs/programs.ts';
import { parsePairSpec } from '../config/pair-file.ts';
import type { PairSpec } from '../config/schema.ts';
import { configFile } from '../config/site-name.ts';
import { listPairServers, type DescribedPair } from './described-pair.ts';

/** The login in the result is the administrator's. Throws `OperationalError` if no site has the file of this pair. */
export async function fetchInstalledConfig(pair: DescribedPair, { run }: Hosts): Promise<PairSpec> {
  const problems: string[] = [];
  for (const { host } of listPairServers(pair)) {
    const result = await run(host, { argv: ['cat', configFile], timeoutMs: 660_000 });
    const parsed = parsePairSpec(result.stdout);
    if ('spec' in parsed && listMembers(parsed.spec) === listMembers(pair)) return { ...parsed.spec, ssh: pair.ssh };
    const because =
      result.code === 0 ? `${configFile} is invalid, or names other hosts` : formatLastOutputLines(result);
    problems.push(`${host}: ${result.failure ?? because}`);
  }
  throw new OperationalError(`no site answers as a part of the pair in ${pair.file}: ${problems.join('; ')}`);
}

const listMembers = ({ first, second, witnesses }: PairSpec | DescribedPair): string =>
  [first.host, first.address, second.host, second.address, ...(witnesses?.hosts ?? []).toSorted()].join();
