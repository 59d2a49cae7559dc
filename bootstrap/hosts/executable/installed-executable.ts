// Inspects the cfha executable that is installed on a node, and tests the new executable there before the replacement.
import { callNode, findLastLine, type Hosts } from '../../../lib/host/hosts.ts';
import type { Argv } from '../../../lib/host/processes/exec.ts';
import { localExec } from '../../../lib/host/processes/spawn.ts';
import { parseVersionLine } from '../../../meta/program-version.ts';
import type { RegionContext } from '../../context.ts';
import { executablePath } from '../../../region/inventory/paths.ts';
import type { Message } from '../../../region/messages.ts';
import { listExecutableFindings, listNodesWithOtherExecutable } from '../../preflight/findings/executable.ts';
import type { Facts } from '../../look/facts.ts';
import { installedVersionCall } from './calls.ts';

/**
 * Returns the findings about each node whose installed cfha differs from the executable that this run would install.
 */
export async function checkInstalledExecutables(
  context: RegionContext,
  hosts: Hosts,
  facts: Facts,
): Promise<Message[]> {
  const names = listNodesWithOtherExecutable(context, facts);
  if (names.length === 0) return [];
  // The version comes from the file to install, not from this process. A cfha that runs from source installs dist/cfha,
  // which may have another version.
  const own = await localExec({ argv: [context.executable.path, '--version'], timeoutMs: 60_000 });
  const check = async (host: string) => {
    const { versionLine, installer } = await callNode(hosts, { on: host, seconds: Infinity }, installedVersionCall, {});
    const installed = { build: parseVersionLine(versionLine), installer };
    return listExecutableFindings(host, installed, parseVersionLine(own.stdout));
  };
  return (await Promise.all(names.map(check))).flat();
}

// Copies the new executable from standard input to the temporary file $1. That copy then runs with the other arguments.
// The copy is next to the installed executable, because a file system such as /tmp may be mounted with noexec.
const tryExecutableScript = `trap 'rm -f "$1"' EXIT
rm -f "$1"
umask 077
cat >"$1"
chmod 0700 "$1"
timeout 120 "$@" </dev/null >/dev/null`;

/**
 * Returns UPGRADE_TRIAL_FAILED for each node on which a temporary copy of this cfha does not start, or fails with
 * `args`, which test the configuration. cfha is also the resource agent. After the installation, such a failure would
 * therefore make Pacemaker stop PostgreSQL, or fence the node.
 */
export async function tryNewExecutable(
  context: RegionContext,
  hosts: Hosts,
  { facts, args }: { readonly facts: Facts; readonly args: readonly string[] },
): Promise<Message[]> {
  const argv: Argv = ['sh', '-euc', tryExecutableScript, 'trial', `${executablePath}.trial`, ...args];
  const check = async (host: string): Promise<Message[]> => {
    const { code, stderr, failure } = await hosts.run(host, { argv, inputFile: context.executable.path });
    const because = findLastLine(stderr) ?? failure ?? `exit code ${String(code)}`;
    return code === 0 ? [] : [{ code: 'UPGRADE_TRIAL_FAILED', host, because }];
  };
  return (await Promise.all(listNodesWithOtherExecutable(context, facts).map(check))).flat();
}
