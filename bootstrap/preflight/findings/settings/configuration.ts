// The finding that PostgreSQL would not start with the cfha.conf and the pg_hba.conf that bootstrap is about to write.
import type { Hosts } from '../../../../lib/host/hosts.ts';
import { formatRule, parseAccessFile } from '../../../../region/access/access-file.ts';
import { buildNewFilesTest, formatHostAccess, listAccessSizeProblems } from '../../../server/host-access.ts';
import type { RegionContext } from '../../../context.ts';
import { parseConfigurationVerdict } from '../../../server/configuration-test.ts';
import type { Facts, HostFacts } from '../../../look/facts.ts';
import { isNote, isPreflightWarningCode, type Message } from '../../../../region/messages.ts';

type Region = { readonly context: RegionContext; readonly hosts: Pick<Hosts, 'run'> };

const isError = (finding: Message): boolean => !isNote(finding) && !isPreflightWarningCode(finding.code);

/**
 * Lets PostgreSQL test the new files on each node, and returns the findings with its refusals added. After an error
 * nothing is tested: PostgreSQL would only repeat a wrong setting or a wrong data directory, and less clearly.
 */
export async function addConfigurationFindings(
  { context, hosts }: Region,
  facts: Facts,
  findings: Message[],
): Promise<Message[]> {
  if (context.adoption === 'release' || findings.some(isError)) return findings;
  const tests = Object.entries(facts.hosts).map(async ([host, found]): Promise<Message[]> => {
    const [tooLarge] = listAccessSizeProblems(context, found);
    if (tooLarge !== undefined) return [{ code: 'CONFIGURATION_UNTESTED', host, because: tooLarge }];
    const { state, because } = parseConfigurationVerdict(await hosts.run(host, buildNewFilesTest(context, found)));
    if (state === 'accepted') return [];
    const code = state === 'refused' ? 'CONFIGURATION_REFUSED' : 'CONFIGURATION_UNTESTED';
    return [{ code, host, because: nameRules(because, context, found) }];
  });
  return [...findings, ...(await Promise.all(tests)).flat()];
}

/** PostgreSQL counts the lines of a pg_hba.conf that is not written yet. So each number is replaced by its rule. */
function nameRules(message: string, context: RegionContext, host: HostFacts): string {
  const records = parseAccessFile(formatHostAccess(context, host), context.layout.version);
  return message.replaceAll(/; line (\d+) of configuration file "([^"]*)"/g, (place, number: string, file: string) => {
    const record = records.find(({ line }) => line === Number(number));
    if (record === undefined || !context.accessFile.path.endsWith(file)) return place;
    return `, in the rule "${formatRule(record)}" of ${record.marked ? 'postgres.access' : file}`;
  });
}
