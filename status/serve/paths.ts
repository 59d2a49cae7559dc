// Parses the URL of a request to the health endpoint. The endpoint has Patroni's paths, with the same meaning, and a
// few of its own.
// https://patroni.readthedocs.io/en/latest/rest_api.html Pure.
import { getOwn } from '../../lib/own-property.ts';
import { parseDuration } from '../../lib/units/duration.ts';
import { parseSize } from '../../lib/units/size.ts';

export type MaximumLag = { readonly unit: 'bytes' | 'seconds'; readonly atMost: number };

export type SyncState = 'async' | 'sync' | 'quorum';

export type StandbyCondition = {
  /** The largest lag that the request accepts; undefined if there is no limit. */
  readonly lag?: MaximumLag;
  /** True if WAL that is received but not replayed does not count as lag. */
  readonly ignoresReplay?: true;
  /** True if the standby must stream. */
  readonly streams?: true;
  /**
   * The name of the Patroni tag in the request's parameter `tag_NAME`. cfha does not support tags, so a standby answers
   * such a request with 503.
   */
  readonly tag?: string;
  /** The `sync_state` that the standby must have. */
  readonly sync?: SyncState;
};

/** A request that checks whether the server is a primary or a standby. */
export type RoleRequest = {
  readonly asks: 'role';
  /** True if a primary gets status 200. */
  readonly primary: boolean;
  /** The condition under which a standby gets status 200; undefined if every standby gets 503. */
  readonly standby: StandbyCondition | undefined;
};

export type HealthRequest =
  | RoleRequest
  | {
      readonly asks:
        'health' | 'liveness' | 'patroni' | 'cluster' | 'metrics' | 'status' | 'history' | 'events' | 'page';
    };

/** An HTTP status, and a body that becomes JSON. */
export type HealthAnswer = { readonly status: number; readonly body: unknown };

const primaryRequest: RoleRequest = { asks: 'role', primary: true, standby: undefined };
const standbyRequest: RoleRequest = { asks: 'role', primary: false, standby: {} };

const buildSyncStateRequest = (acceptsPrimary: boolean, sync: SyncState): RoleRequest => ({
  asks: 'role',
  primary: acceptsPrimary,
  standby: { sync },
});

const requestsByPath: Readonly<Record<string, HealthRequest>> = {
  '/': primaryRequest,
  '/primary': primaryRequest,
  '/read-write': primaryRequest,
  '/leader': primaryRequest,
  '/master': primaryRequest,
  '/standby': standbyRequest,
  '/replica': standbyRequest,
  '/read-only': { asks: 'role', primary: true, standby: {} },
  '/sync': buildSyncStateRequest(false, 'sync'),
  '/synchronous': buildSyncStateRequest(false, 'sync'),
  '/quorum': buildSyncStateRequest(false, 'quorum'),
  '/async': buildSyncStateRequest(false, 'async'),
  '/asynchronous': buildSyncStateRequest(false, 'async'),
  '/read-only-sync': buildSyncStateRequest(true, 'sync'),
  '/read-only-quorum': buildSyncStateRequest(true, 'quorum'),
  '/readiness': { asks: 'role', primary: true, standby: { streams: true } },
  // Always 503: cfha has no equivalent of Patroni's standby leader, which replicates from another cluster.
  '/standby-leader': { asks: 'role', primary: false, standby: undefined },
  '/health': { asks: 'health' },
  '/liveness': { asks: 'liveness' },
  '/patroni': { asks: 'patroni' },
  '/cluster': { asks: 'cluster' },
  '/history': { asks: 'history' },
  '/events': { asks: 'events' },
  '/status': { asks: 'status' },
  '/metrics': { asks: 'metrics' },
  '/ui': { asks: 'page' },
};

/**
 * Returns the parsed request, or the error response if the request is invalid. `url` is a path, `*`, or an absolute URL
 * such as `http://db1:8008/primary`. RFC 9112, section 3.2, requires a server to accept an absolute URL in any request.
 */
export function parseHealthRequest(url: string): HealthRequest | HealthAnswer {
  const { path, query } = splitUrl(url);
  const healthRequest = getOwn(requestsByPath, path);
  if (healthRequest === undefined)
    return buildBadRequestAnswer(404, `unknown path: use one of ${Object.keys(requestsByPath).join(', ')}`);
  // The query string is read only for paths on which a standby can get status 200. The other paths ignore it, because a
  // load balancer might add the same query string to every request.
  if (healthRequest.asks !== 'role' || healthRequest.standby === undefined) return healthRequest;
  const condition = parseStandbyCondition([...new URLSearchParams(query)], healthRequest.standby);
  return typeof condition === 'string'
    ? buildBadRequestAnswer(400, condition)
    : { ...healthRequest, standby: condition };
}

function splitUrl(url: string): { readonly path: string; readonly query: string } {
  const [, target = ''] = /^(?:https?:\/\/[^/?#]*)?([^#]*)/i.exec(url) ?? [];
  const [path = '', ...query] = target.split('?');
  const plain = path.replace(/\/+$/, '');
  return { path: plain === '' || url === '*' ? '/' : plain, query: query.join('?') };
}

/** Returns `condition` extended by the query parameters, or an error message about the first invalid parameter. */
function parseStandbyCondition(
  parameters: readonly (readonly [string, string])[],
  condition: StandbyCondition,
): StandbyCondition | string {
  const names = parameters.map(([name]) => name);
  const twice = names.find((name, n) => names.indexOf(name) !== n);
  if (twice !== undefined) return `the parameter ${twice} must not be repeated`;
  return parameters.reduce<StandbyCondition | string>((found, [name, value]) => {
    if (typeof found === 'string') return found;
    const added = parseParameter(name, value);
    return typeof added === 'string' ? added : { ...found, ...added };
  }, condition);
}

const fixedValueParameters: Readonly<Record<string, StandbyCondition>> = {
  'replication_state=streaming': { streams: true },
  'mode=write': { ignoresReplay: true },
  'mode=apply': {},
};

const invalidParameterText = `invalid parameter: use lag=BYTES (16MB, 65536), lag=SECONDSs (10s), ${Object.keys(fixedValueParameters).join(', ')}`;

function parseParameter(name: string, value: string): StandbyCondition | string {
  if (name.startsWith('tag_')) return { tag: name.slice('tag_'.length) };
  if (name === 'lag') return parseLag(value);
  const word = `${name}=${value}`;
  const known = getOwn(fixedValueParameters, word);
  return known ?? invalidParameterText;
}

export function buildBadRequestAnswer(status: number, says: string): HealthAnswer {
  return { status, body: { ok: false, reason: 'BAD_REQUEST', says } };
}

/** Returns the lag, or an error message. */
function parseLag(text: string): { readonly lag: MaximumLag } | string {
  const bytes = parseSize(text, 1);
  const ms = parseDuration(text);
  if (ms === undefined) return bytes === undefined ? invalidParameterText : { lag: { unit: 'bytes', atMost: bytes } };
  return bytes === undefined
    ? { lag: { unit: 'seconds', atMost: ms / 1000 } }
    : 'the unit m of lag is ambiguous: use MB or min';
}
