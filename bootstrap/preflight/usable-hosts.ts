// Selects the hosts on which commands run as root, and derives paths and versions from their installed software
// (hosts/survey.ts).
import { selectCommonDialect } from '../../lib/pacemaker/dialect.ts';
import { buildRegionContext, type RegionContext, type CfhaExecutable, type RegionContextInput } from '../context.ts';
import { buildNoPostgresFinding } from './findings/node-differences.ts';
import type { SurveyResult } from './findings/hosts.ts';
import { findNodeLayout, selectServerVersion } from '../../region/inventory/node-layout.ts';
import type { Message } from '../../region/messages.ts';
import type { RegionSpec } from '../../region/file/schema.ts';
import type { Survey } from '../hosts/survey.ts';
import { resolveMemory } from '../server/memory/choice.ts';

export type UsableHosts = readonly (Survey & { readonly host: string })[];

/** Returns the surveyed hosts on which cfha can run commands as root. */
export function selectUsableHosts(surveys: Readonly<Record<string, SurveyResult>>): UsableHosts {
  return Object.entries(surveys).flatMap(([host, one]) =>
    'unreachable' in one || 'notRoot' in one || !one.root ? [] : [{ host, ...one }],
  );
}

type SurveyedRegionInput = Omit<RegionContextInput, 'layout' | 'dialect' | 'executable'> & {
  /** The cfha executable for the nodes; undefined if the executable on the nodes is not to be checked. */
  readonly executable: CfhaExecutable | undefined;
};

/** Returns the region's context, or the message NO_SERVER if the hosts have no common version of PostgreSQL. */
export function buildContextFromSurveys(
  { executable, ...given }: SurveyedRegionInput,
  usable: UsableHosts,
): RegionContext | Message {
  const installed = findLayoutAndDialect({ ...given.spec, nodes: listNodesWithReplacedLast(given) }, usable);
  if ('code' in installed) return installed;
  const memories = usable.flatMap(({ memory }) => memory ?? []);
  const spec = resolveMemory(given.spec, memories, installed.layout.data);
  return buildRegionContext({
    ...given,
    ...installed,
    spec,
    executable: executable ?? { path: '', bytes: 0, sha256: '' },
  });
}

/**
 * Returns the nodes with the replaced node last. The new machine must not be first: bootstrap runs cluster-wide
 * commands on the first node, and that machine is not yet a cluster member.
 */
export function listNodesWithReplacedLast({
  spec,
  replaced,
}: Pick<RegionContext, 'spec' | 'replaced'>): RegionSpec['nodes'] {
  return spec.nodes.toSorted((a, b) => Number(a.name === replaced) - Number(b.name === replaced));
}

/**
 * Returns PostgreSQL's directories and the syntax of pcs, or the message NO_SERVER if the hosts have no common version
 * of PostgreSQL.
 */
export function findLayoutAndDialect(
  spec: RegionSpec,
  usable: UsableHosts,
): Pick<RegionContext, 'layout' | 'dialect'> | Message {
  const version = usable.length === 0 ? undefined : selectServerVersion(spec, usable);
  const [first] = usable;
  if (first === undefined || version === undefined) return buildNoPostgresFinding(spec, usable);
  return {
    layout: findNodeLayout(spec, first, version),
    dialect: selectCommonDialect(usable.map(({ versions }) => versions)),
  };
}
