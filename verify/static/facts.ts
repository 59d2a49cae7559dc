// The facts that the read-only (static) checks of `cfha verify` judge: types only. readers/ collects them on the nodes.
import type { Values } from '../../lib/pacemaker/cib/element.ts';
import type { CibFacts } from '../../status/facts/cib-facts.ts';
import type { Check, CibCheck } from '../../status/judge/configuration/check.ts';
import type { StatusObject } from '../../status/report/status-object.ts';
import type { NodeAnswer } from './readers/node.ts';
import type { ConnectionTest } from './readers/programs.ts';

export type { ConnectionTest };
export type { ServerFacts } from './readers/server.ts';
export type PlatformFacts = NodeAnswer['platform'];

export type NodeFacts = Readonly<Omit<NodeAnswer, 'statusJson'>> & {
  readonly node: string;
  /** Milliseconds by which the node's clock is ahead of this machine's. */
  readonly clockMs: number;
  /** The largest possible error of `clockMs`, in milliseconds: half the round-trip time to the node. */
  readonly clockErrorMs: number;
  /** Whether restore_command restored the last archived WAL segment; undefined: not tested. */
  readonly restored?: ConnectionTest | undefined;
  /** What `cfha status` reports on the node; undefined without cfha or without a cluster there. */
  readonly status?: StatusObject | undefined;
};

export type VerifyFacts = {
  readonly cib: CibFacts;
  readonly nodes: readonly NodeFacts[];
  /** For each node that did not answer: the reason. */
  readonly silent: Values;
  /** The differences from the region file; undefined: there is no region file, or the comparison failed. */
  readonly drift: readonly string[] | undefined;
};

export type RegionCheck = Check<VerifyFacts> & Pick<CibCheck, 'repair'>;
