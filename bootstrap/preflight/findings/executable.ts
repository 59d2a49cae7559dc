// Findings about the cfha that a run would replace on a node: its version, its state format, and its package. The state format is the
// version number of the attributes and files that cfha leaves on a node.
import { isNewerBuild, type Build } from '../../../meta/program-version.ts';
import type { RegionContext } from '../../context.ts';
import { executablePath } from '../../inventory/paths.ts';
import type { Facts } from '../../look/facts.ts';
import type { Message } from '../../messages/messages.ts';

type InstalledExecutable = {
  /** The version and state format; undefined if the executable reports no version. Any cfha may replace such a broken file. */
  readonly build: Build | undefined;
  /** The command that installs a package, such as `dpkg -i`; undefined if the executable belongs to no package. */
  readonly installer: string | undefined;
};

/**
 * Returns the nodes whose installed cfha differs from the executable that this run would install; none if that executable has not been
 * built.
 */
export function listNodesWithOtherExecutable({ executable }: RegionContext, { hosts }: Facts): string[] {
  if (executable.path === '') return [];
  const differs = (sha256 = executable.sha256) => sha256 !== executable.sha256;
  return Object.entries(hosts).flatMap(([name, { files }]) => (differs(files[executablePath]?.sha256) ? [name] : []));
}

export function listExecutableFindings(
  host: string,
  { build, installer }: InstalledExecutable,
  own: Build | undefined,
): Message[] {
  const packaged: Message[] = installer === undefined ? [] : [{ code: 'EXECUTABLE_PACKAGED', host, installer }];
  if (build === undefined || own === undefined) return packaged;
  // EXECUTABLE_PACKAGED is left out, because it advises installing this cfha's package, and STATE_FORMAT_NEWER forbids that downgrade.
  if (build.stateFormat > own.stateFormat)
    return [
      { code: 'STATE_FORMAT_NEWER', host, found: build.name, format: build.stateFormat, readable: own.stateFormat },
    ];
  return isNewerBuild(build, own)
    ? [{ code: 'DOWNGRADE', host, found: build.name, own: own.name }, ...packaged]
    : packaged;
}
