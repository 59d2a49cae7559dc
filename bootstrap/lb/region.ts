// The values of a region from which the configuration of a load balancer or a connection pooler is generated.

export type LoadBalancerRegion = {
  readonly name: string;
  readonly nodes: readonly { readonly name: string; readonly address: string }[];
  /** The virtual IP, which is always on the primary's node. */
  readonly vip: string;
  readonly port: number;
  /** The port of `cfha serve`. */
  readonly healthPort: number;
  /**
   * TLS for the health check. `server`: the endpoint has a certificate. `both`: the load balancer needs a client
   * certificate too.
   */
  readonly healthTls?: 'none' | 'server' | 'both';
  readonly databases: readonly string[];
  /** The addresses of the ManageIQ appliances that serve the web interface; empty if there are none. */
  readonly appliances: readonly string[];
  /** How a pooler verifies the server. Unset: the region has no TLS. */
  readonly sslmode?: 'verify-ca' | 'verify-full' | undefined;
  /** The server's `max_connections`. */
  readonly connections?: number | undefined;
  /** The region file's `poolers`. `keepsSessions`: the application cannot work with transaction pooling. */
  readonly poolers?: { readonly port: number; readonly user: string; readonly keepsSessions: boolean } | undefined;
};
