// Findings about the cfha that a run would replace on a node: its version, its state format, and its package. The state
// format is the version number of the attributes and files that cfha leaves on a node.
import { isNewerBuild, type Build } from '../../../meta/program-version.ts';
import type { RegionContext } from '../../context.ts';
import { executablePath } from '../../../region/inventory/paths.ts';
import type { Facts } from '../../look/facts.ts';
import type { Message } from '../../../region/messages.ts';

type InstalledExecutable = {
  /**
   * The executable's version, and its state format: the version number of the node attributes and files that it writes.
   * Undefined if the executable reports no version: any cfha may replace such a broken file.
   */
  readonly build: Build | undefined;
  /** The command that installs a package, such as `dpkg -i`; undefined if the executable belongs to no package. */
  readonly installer: string | undefined;
};

/**
 * Returns the nodes whose installed cfha differs from the executable that this run would install; none if that
 * executable has not been built.
 */
export function listNodesWithOtherExecutable({ executable }: RegionContext, { hosts }: Facts): string[] {
  if (executable.path === '') return [];
  const differs = (sha256 = executable.sha256) => sha256 !== executable.sha256;
  return Object.entries(hosts).flatMap(([name, { files }]) => (differs(files[executablePath]?.sha256) ? [name] : []));
}

/**
 * Returns the findings about replacing a node's installed cfha. `own`: the build of the cfha that this run would
 * install.
 */
export function listExecutableFindings(
  host: string,
  { build, installer }: InstalledExecutable,
  own: Build | undefined,
): Message[] {
  const packaged: Message[] = installer === undefined ? [] : [{ code: 'EXECUTABLE_PACKAGED', host, installer }];
  if (build === undefined || own === undefined) return packaged;
  // A downgrade is forbidden if the installed cfha writes its attributes and files in a newer format, which this cfha
  // could misread. EXECUTABLE_PACKAGED is then left out, because that warning would advise installing this older cfha
  // as a package.
  const readable = own.stateFormat;
  if (build.stateFormat > readable)
    return [{ code: 'STATE_FORMAT_NEWER', host, found: build.name, format: build.stateFormat, readable }];
  return isNewerBuild(build, own)
    ? [{ code: 'DOWNGRADE', host, found: build.name, own: own.name }, ...packaged]
    : packaged;
}
