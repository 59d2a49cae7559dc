// The facts and the findings of an inspection. Pure.
import { inspectionCodes, type InspectionCode } from '../../../meta/status/inspection.ts';
import type { ProblemCode } from '../../../meta/status/problems.ts';
import type { WarningCode } from '../../../meta/status/warnings.ts';
import type { CibFacts } from '../../facts/cib-facts.ts';
import type { InspectedHost, InspectedServer } from '../../facts/inspection.ts';
import { act, type AnyFinding, type Remedy } from '../finding.ts';
import type { Region } from '../region.ts';

export type ServingHost = InspectedHost & { readonly server: InspectedServer };

export type Inspection = Region & {
  readonly cib: CibFacts;
  /** The nodes that have answered, and those of them whose server has; each is undefined if there is none. */
  readonly hosts: readonly InspectedHost[] | undefined;
  readonly serving: readonly ServingHost[] | undefined;
  /** Why the other nodes have not answered; undefined if no node was asked. */
  readonly unreachable: Readonly<Record<string, string>> | undefined;
  /** The differences from the region file; undefined without that comparison. */
  readonly drift: readonly string[] | undefined;
  /** What the status has found, a moment after the CIB and the hosts were read. */
  readonly reported: readonly AnyFinding[];
};

/** A fault that the status reports too has the status's code, also where only an inspection sees it. */
export type Findings = readonly (AnyFinding & { readonly code: InspectionCode | ProblemCode | WarningCode })[];

/** Without `todo`, the finding has the remedy that is declared with its code. */
export function report(code: InspectionCode, says: string, todo?: Remedy): Findings {
  return [{ code, says, todo: todo ?? act(inspectionCodes[code].remedy) }];
}

/** `says` completes "on db2, …". */
export function reportOn(node: string, code: InspectionCode, says: string, todo?: Remedy): Findings {
  return report(code, `on ${node}, ${says}`, todo).map((finding) => ({ ...finding, node }));
}

/** Lists the value of each host; undefined if all are equal. */
export function describeDifference<Host extends { readonly node: string }>(
  hosts: readonly Host[],
  read: (host: Host) => string,
): string | undefined {
  if (new Set(hosts.map(read)).size <= 1) return undefined;
  return hosts.map((host) => `${read(host) || 'none'} on ${host.node}`).join(', ');
}
