// What the configuration of a balancer or a pooler needs to know of a region.

export type BalancedRegion = {
  readonly name: string;
  readonly nodes: readonly { readonly name: string; readonly address: string }[];
  /** The virtual IP, which follows the primary. */
  readonly vip: string;
  readonly port: number;
  /** The port of `cfha serve`. */
  readonly healthPort: number;
  /** Which sides of a check need a certificate. */
  readonly healthTls?: 'none' | 'server' | 'both';
  readonly databases: readonly string[];
  /** Addresses of the appliances that serve the user interface; empty for none. */
  readonly appliances: readonly string[];
};
