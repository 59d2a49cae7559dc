// Collects the facts of the sites and the witnesses. Each host runs one shell script that prints its facts. On a site,
// that script ends with the script that `cfha bootstrap` runs on a region's node.
import * as z from 'zod';
import type { SideEffects } from '../../bootstrap/apply/goal-loop.ts';
import { serviceUser } from '../../bootstrap/files/data-directory.ts';
import { formatUnitQuery } from '../../bootstrap/survey/common-facts.ts';
import { agentPath, executablePath } from '../../region/inventory/paths.ts';
import { decodeBase64, parseScriptOutput } from '../../lib/host/processes/script-output.ts';
import { parseHostFacts } from '../../bootstrap/look/facts-reader.ts';
import type { HostFacts } from '../../bootstrap/look/facts.ts';
import {
  executableFactsScript,
  formatBackupFactScript,
  formatHostFactsScript,
} from '../../bootstrap/look/look-script.ts';
import { fileFactsScript, serviceUserFactsPrograms } from '../../bootstrap/look/owner-files-script.ts';
import { runScript } from '../../bootstrap/look/preflight-scripts.ts';
import type { Message } from '../../region/messages.ts';
import { ownerShellFunctions } from '../../lib/host/files/owner-script.ts';
import { findConnectionError, type Hosts } from '../../lib/host/hosts.ts';
import type { Result } from '../../lib/host/processes/exec.ts';
import { formatAssignments } from '../../lib/host/processes/shell.ts';
import { parseJson } from '../../lib/json.ts';
import { getOwn } from '../../lib/own-property.ts';
import { monitoringFile } from '../../lib/pacemaker/status-record.ts';
import { siteStatusUnitName } from '../../lib/pair/site-record.ts';
import { standbySettingNames } from '../commands/standby-files.ts';
import { configFile } from '../config/site-name.ts';
import { ownStatusVariable, rewindMarkFile, stateFile, witnessFile } from '../paths.ts';
import type { PairContext } from './context.ts';
import { parseStatus } from '../status/status-json.ts';
import type { MemberFacts, PairFacts } from './facts.ts';
import { installationRecordPath, serviceUnit } from './paths.ts';
import { loginFactsScript } from './site-login.ts';

// witness.json contains a secret key, so the script prints only the sites' addresses from that file.
const memberScript = `${fileFactsScript}# shellcheck disable=SC2086
${formatUnitQuery('$units')}
[ ! -e ${configFile} ] || echo "config $(head -c 65536 ${configFile} | base64 -w0)"
sed -nE 's/^ *"(first|second)": "([0-9.]+)",?$/votes \\2/p' ${witnessFile} 2>/dev/null
`;

const siteScript = `[ ! -e ${installationRecordPath} ] || echo "status $(${ownStatusVariable}=1 timeout 60 "$executable" sites status --json 2>/dev/null </dev/null | base64 -w0)"
[ ! -e ${stateFile} ] || echo "state $(head -c 4096 ${stateFile} | base64 -w0)"
[ ! -e ${rewindMarkFile} ] && as_user "$user" timeout 20 test -e "$data/standby.signal" 2>/dev/null && echo 'signal standby'
as_user "$user" timeout 20 test -d "$write" -a -w "$write" 2>/dev/null && echo 'write yes'
${formatBackupFactScript('$write')}${loginFactsScript}`;

const witnessScript = `${executableFactsScript}echo 'data absent'
echo end
`;

const isSite = ({ spec }: PairContext, name: string): boolean => spec.nodes.some((node) => node.name === name);

/**
 * Returns the script that prints the facts of one site or witness. `known`: the executable's hash from the previous run
 * of the script, so that an unchanged executable is not hashed again.
 */
export function formatMemberScript(context: PairContext, name: string, known = ''): string {
  const { secretFiles, installations } = context;
  const { inputs = [], units = [] } = getOwn(installations, name) ?? {};
  const files = [...inputs, ...units, ...(isSite(context, name) ? secretFiles : [])].map(({ path }) => path);
  const variables = {
    files: [...files, installationRecordPath, agentPath, monitoringFile].join('\n'),
    units: [serviceUnit, siteStatusUnitName, ...units.flatMap(({ enable }) => enable ?? [])].join(' '),
    user: serviceUser,
    hashing: serviceUserFactsPrograms.hashing,
    executable: executablePath,
  };
  const script = isSite(context, name)
    ? formatSiteScript(context, name, known)
    : formatAssignments({ known }) + witnessScript;
  return formatAssignments(variables) + ownerShellFunctions + memberScript + script;
}

function formatSiteScript({ spec, layout, config }: PairContext, name: string, known: string): string {
  const variables = { data: layout.data, write: config.archive?.write ?? '', login: spec.ssh.user };
  return (
    formatAssignments(variables) + siteScript + formatHostFactsScript(spec, layout, { name, known, functions: '' })
  );
}

const savedStateSchema = z.object({ followed: z.number() }).catch({ followed: 0 });

export function parseMemberFacts(result: Result): MemberFacts {
  const answer = parseScriptOutput(result);
  const decode = (key: string) => (answer.one(key) === undefined ? undefined : (decodeBase64(answer.one(key)) ?? ''));
  const state = decode('state');
  return {
    config: decode('config'),
    votesFor: answer.all('votes'),
    status: parseStatus(decode('status') ?? ''),
    followedEpoch: state === undefined ? undefined : savedStateSchema.parse(parseJson(state)).followed,
    startsAsStandby: answer.one('signal') === 'standby',
    canArchive: answer.one('write') === 'yes',
    loginKey: answer.one('login'),
    authorizedKeys: answer.all('authorized'),
  };
}

/**
 * Leaves out the settings that a site writes when it becomes a standby. The checks that come from `cfha bootstrap`
 * would report these settings as manual changes.
 */
function omitStandbySettings(host: HostFacts): HostFacts {
  const settingLines = host.settingLines?.filter(
    ({ file, name }) => !file.endsWith('/postgresql.auto.conf') || !standbySettingNames.some((one) => one === name),
  );
  return settingLines === undefined ? host : { ...host, settingLines };
}

type MemberAnswer = { readonly name: string; readonly host: HostFacts; readonly member: MemberFacts };

/** Returns the function that collects the facts of all hosts at the same time. */
export function createPairFactsCollector(context: PairContext, hosts: Hosts): SideEffects<PairFacts>['collectFacts'] {
  const known = new Map<string, string>();
  const lookAt = async (name: string): Promise<MemberAnswer | Message> => {
    const result = await runScript(hosts, name, formatMemberScript(context, name, known.get(name)));
    const because = findConnectionError(result);
    if (because !== undefined) return { code: 'HOST_LOST', host: name, because };
    const read = parseHostFacts(result, context.spec.cluster.resources.postgresql);
    known.set(name, read.known);
    return { name, host: omitStandbySettings(read.host), member: parseMemberFacts(result) };
  };
  return async () => {
    const answers = await Promise.all(Object.keys(context.installations).map(lookAt));
    const lost = answers.find((answer) => 'code' in answer);
    if (lost !== undefined) return { lost };
    const seen = answers.filter((answer) => 'member' in answer);
    const select = (sites: boolean) =>
      Object.fromEntries(seen.filter(({ name }) => isSite(context, name) === sites).map((one) => [one.name, one.host]));
    const members = Object.fromEntries(seen.map(({ name, member }) => [name, member]));
    return { facts: { hosts: select(true), witnesses: select(false), members } };
  };
}
