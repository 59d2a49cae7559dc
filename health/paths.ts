// Reads the path of a request to the health endpoint. The paths and their meaning are Patroni's, with additions.
// https://patroni.readthedocs.io/en/latest/rest_api.html Pure.

export type MaximumLag = { readonly unit: 'bytes' | 'seconds'; readonly atMost: number };

export type SyncState = 'async' | 'sync' | 'quorum';

export type StandbyCondition = {
  /** How far the standby may be behind; undefined: any distance. */
  readonly lag?: MaximumLag;
  /** True if WAL that is received but not replayed does not count as lag. */
  readonly ignoresReplay?: true;
  /** True if the standby must stream. */
  readonly streams?: true;
  /** A Patroni tag that the request expects. No server of cfha has tags. */
  readonly tag?: string;
  /** How commits must wait for the standby. */
  readonly sync?: SyncState;
};

/** Asks whether the server has a role. */
export type RoleQuestion = {
  readonly asks: 'role';
  /** True if a primary fits. */
  readonly primary: boolean;
  /** The condition under which a standby fits; undefined if none does. */
  readonly standby: StandbyCondition | undefined;
};

export type HealthQuestion =
  | RoleQuestion
  | { readonly asks: 'health' | 'liveness' | 'patroni' | 'cluster' | 'metrics' | 'status' | 'history' | 'events' };

/** An HTTP status, and a body that becomes JSON. */
export type HealthAnswer = { readonly status: number; readonly body: unknown };

const primary: RoleQuestion = { asks: 'role', primary: true, standby: undefined };
const standby: RoleQuestion = { asks: 'role', primary: false, standby: {} };

const synchronous = (primaryFits: boolean, sync: SyncState): RoleQuestion => ({
  ...{ asks: 'role', primary: primaryFits },
  standby: { sync },
});

const pathQuestions: Readonly<Record<string, HealthQuestion>> = {
  '/': primary,
  '/primary': primary,
  '/read-write': primary,
  '/leader': primary,
  '/master': primary,
  '/standby': standby,
  '/replica': standby,
  '/read-only': { asks: 'role', primary: true, standby: {} },
  '/sync': synchronous(false, 'sync'),
  '/synchronous': synchronous(false, 'sync'),
  '/quorum': synchronous(false, 'quorum'),
  '/async': synchronous(false, 'async'),
  '/asynchronous': synchronous(false, 'async'),
  '/read-only-sync': synchronous(true, 'sync'),
  '/read-only-quorum': synchronous(true, 'quorum'),
  '/readiness': { asks: 'role', primary: true, standby: { streams: true } },
  // No region has a primary that is the standby of another cluster.
  '/standby-leader': { asks: 'role', primary: false, standby: undefined },
  '/health': { asks: 'health' },
  '/liveness': { asks: 'liveness' },
  '/patroni': { asks: 'patroni' },
  '/cluster': { asks: 'cluster' },
  '/history': { asks: 'history' },
  '/events': { asks: 'events' },
  '/status': { asks: 'status' },
  '/metrics': { asks: 'metrics' },
};

/**
 * Returns what a request asks for, or the answer to an invalid request. The target may be a path, an absolute URL
 * (`http://db1:8008/primary`), or `*`. RFC 9112, 3.2: a server accepts an absolute URL in any request.
 */
export function parseQuestion(url: string): HealthQuestion | HealthAnswer {
  const { path, query } = splitUrl(url);
  const question = Object.hasOwn(pathQuestions, path) ? pathQuestions[path] : undefined;
  if (question === undefined) return buildBadRequest(404, `there are ${Object.keys(pathQuestions).join(', ')}`);
  // Other paths ignore a query string, because a load balancer may add one to each request.
  if (question.asks !== 'role' || question.standby === undefined) return question;
  const condition = parseCondition([...new URLSearchParams(query)], question.standby);
  return typeof condition === 'string' ? buildBadRequest(400, condition) : { ...question, standby: condition };
}

function splitUrl(url: string): { readonly path: string; readonly query: string } {
  const [, target = ''] = /^(?:https?:\/\/[^/?#]*)?([^#]*)/i.exec(url) ?? [];
  const [path = '', ...query] = target.split('?');
  const plain = path.replace(/\/+$/, '');
  return { path: plain === '' || url === '*' ? '/' : plain, query: query.join('?') };
}

/** Returns the condition with the parameters of a request added; a text about the first invalid one. */
function parseCondition(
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

const wordParameters: Readonly<Record<string, StandbyCondition>> = {
  'replication_state=streaming': { streams: true },
  'mode=write': { ignoresReplay: true },
  'mode=apply': {},
};

function parseParameter(name: string, value: string): StandbyCondition | string {
  if (name.startsWith('tag_')) return { tag: name.slice('tag_'.length) };
  const lag = name === 'lag' ? parseLag(value) : undefined;
  if (lag !== undefined) return { lag };
  const word = `${name}=${value}`;
  const known = Object.hasOwn(wordParameters, word) ? wordParameters[word] : undefined;
  return (
    known ?? `the parameters are lag=BYTES (16MB, 65536), lag=SECONDSs (10s), ${Object.keys(wordParameters).join(', ')}`
  );
}

export function buildBadRequest(status: number, says: string): HealthAnswer {
  return { status, body: { ok: false, reason: 'BAD_REQUEST', says } };
}

const unitBytes: Readonly<Record<string, number>> = { B: 1, kB: 1024, MB: 1024 ** 2, GB: 1024 ** 3, TB: 1024 ** 4 };

function parseLag(text: string): MaximumLag | undefined {
  const [, digits = '', unit = 'B'] = /^(\d{1,12})(s|B|kB|MB|GB|TB)?$/.exec(text) ?? [];
  if (digits === '') return undefined;
  if (unit === 's') return { unit: 'seconds', atMost: Number(digits) };
  return { unit: 'bytes', atMost: Number(digits) * (unitBytes[unit] ?? 1) };
}
