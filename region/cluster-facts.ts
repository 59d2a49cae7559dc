// The facts that `cfha init --from-cluster` reads from a running cluster and its PostgreSQL.
import type { Configuration } from '../lib/pacemaker/cib/configuration.ts';
import type { CorosyncConf } from '../lib/pacemaker/corosync/conf.ts';

export type RunningCluster = {
  readonly corosync: CorosyncConf;
  /**
   * The address of the quorum device's host; undefined without a quorum device, or if the host's name does not resolve.
   */
  readonly quorumAddress?: string | undefined;
  readonly configuration: Configuration;
  /** The addresses of this node, each with its prefix. */
  readonly addresses?: readonly string[];
  /** Facts from PostgreSQL on this node; undefined if PostgreSQL does not answer. */
  readonly server:
    | {
        /** The major version. */
        readonly version?: number;
        /** The databases, the largest first, but those of postgres last. */
        readonly databases: readonly { readonly name: string; readonly owner: string }[];
        /** The client networks in pg_hba.conf. */
        readonly networks: readonly string[];
        /** The roles that have a password. */
        readonly rolesWithPassword?: readonly string[];
        /** The settings in force, defaults included, by name. */
        readonly settings?: Readonly<Record<string, string>>;
      }
    | undefined;
};
