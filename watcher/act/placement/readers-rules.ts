// Chooses the standby for the readers' virtual IP by its replay lag in seconds, from the primary's LSNs and its monotonic
// clock. PostgreSQL's own replay_lag is only as new as the standby's last reply, so it misses a standby that hangs. Pure.
import { getOwn } from '../../../lib/own-property.ts';
import { getAttribute, type NodeView, type View } from '../../../lib/pacemaker/cib/region-view.ts';
import { getReplayDelaySeconds, isReader } from '../../../lib/pacemaker/node-roles.ts';
import { choiceAttribute, type ReadersVip } from '../../../lib/pacemaker/placement/readers-vip.ts';
import { walPageBytes, type Lsn } from '../../../lib/postgres/wal/lsn.ts';
import { unitMs } from '../../../lib/units/duration.ts';
import { hasAddressFailed, type ReadersChoice } from '../../../status/facts/topics/placement.ts';

/** `replayed`: the position of each streaming standby, by its name in Pacemaker. */
export type LagSample = { readonly atMs: number; readonly flushed: Lsn; readonly replayed: ReadonlyMap<string, Lsn> };

/** `fit`: may get the address. `on trial`: may only keep it. */
export type Standing = 'fit' | 'on trial' | 'lagging' | 'reconnecting' | 'disconnected';

type Track = {
  readonly standing: Standing;
  readonly streamedMs: number;
  /** Since when the lag is within half the limit. */
  readonly closeSinceMs: number | undefined;
  /** The recent times at which the standby ceased to be fit. */
  readonly relapsesMs: readonly number[];
};

export type LagMemory = {
  readonly positions: readonly { readonly atMs: number; readonly lsn: Lsn }[];
  readonly tracks: ReadonlyMap<string, Track>;
};

export const emptyLagMemory: LagMemory = { positions: [], tracks: new Map() };

/** The time for which a standby must keep up. Each relapse within an hour doubles it. */
const trialMs = 15_000;
/** A standby needs some seconds to follow a new primary, and keeps its readers meanwhile. */
const reconnectMs = 15_000;

export function addLagSample(
  memory: LagMemory,
  { atMs, flushed, replayed }: LagSample,
  { standbys, limitMs }: { readonly standbys: readonly string[]; readonly limitMs: number },
): LagMemory {
  // WAL that ends at a page boundary may end with half a record, which no standby can replay.
  const lsn = flushed % walPageBytes === 0n ? flushed - 8n * walPageBytes : flushed;
  const lastExpired = memory.positions.findLastIndex((one) => atMs - one.atMs > limitMs);
  const positions = [...memory.positions.slice(Math.max(0, lastExpired)), { atMs, lsn }];
  const tracks = standbys.map((name): [string, Track] => {
    const before = memory.tracks.get(name) ?? {
      standing: 'on trial',
      streamedMs: atMs,
      closeSinceMs: undefined,
      relapsesMs: [],
    };
    return [name, advanceTrack(before, judgeLag(positions, replayed.get(name), { atMs, limitMs }), atMs)];
  });
  return { positions, tracks: new Map(tracks) };
}

/** `between`: neither proven to be within half the limit, nor to be above the limit. */
type Lag = 'close' | 'between' | 'above' | 'absent';

function judgeLag(
  positions: LagMemory['positions'],
  replayed: Lsn | undefined,
  { atMs, limitMs }: Readonly<Record<'atMs' | 'limitMs', number>>,
): Lag {
  if (replayed === undefined) return 'absent';
  const firstMissing = positions.find(({ lsn }) => lsn > replayed);
  const lagMs = atMs - (firstMissing?.atMs ?? atMs);
  if (lagMs > limitMs) return 'above';
  // A standby that lacks even the oldest known position may be any time behind.
  return lagMs <= limitMs / 2 && firstMissing !== positions[0] ? 'close' : 'between';
}

function advanceTrack(before: Track, lag: Lag, atMs: number): Track {
  const track = {
    standing: before.standing,
    streamedMs: lag === 'absent' ? before.streamedMs : atMs,
    closeSinceMs: lag === 'close' ? (before.closeSinceMs ?? atMs) : undefined,
    relapsesMs: before.relapsesMs.filter((ms) => atMs - ms < unitMs.hours),
  };
  const standing = judgeStanding(track, lag, atMs);
  const hasRelapsed = before.standing === 'fit' && standing !== 'fit';
  return { ...track, standing, relapsesMs: hasRelapsed ? [...track.relapsesMs, atMs] : track.relapsesMs };
}

function judgeStanding({ standing, streamedMs, closeSinceMs, relapsesMs }: Track, lag: Lag, atMs: number): Standing {
  if (lag === 'absent') return atMs - streamedMs > reconnectMs ? 'disconnected' : 'reconnecting';
  if (lag === 'above') return 'lagging';
  const hasPassed = atMs - (closeSinceMs ?? atMs) >= trialMs * 2 ** relapsesMs.length;
  return standing === 'fit' || hasPassed ? 'fit' : 'on trial';
}

export const isChosen = (node: NodeView | undefined): boolean =>
  getOwn(node?.attributes, choiceAttribute.name) === choiceAttribute.value;

function findExclusion(view: View, node: NodeView, vip: ReadersVip): string | undefined {
  if (getReplayDelaySeconds(node) > 0) return 'has a replay delay';
  if (!node.online) return 'is offline';
  if (node.standby || node.role === undefined || getAttribute(view, node, 'status') === 'STOP')
    return 'does not run PostgreSQL';
  return hasAddressFailed(node, vip) ? 'has failed to start or stop the address' : undefined;
}

function describeStanding(standing: Standing, { maxLagSeconds }: ReadersVip): string {
  const texts = {
    fit: `streams within the lag limit of ${maxLagSeconds} s`,
    'on trial': 'streams, and must show that it keeps up',
    lagging: `lags by more than ${maxLagSeconds} s`,
    reconnecting: 'is not connected to the primary',
    disconnected: 'does not stream',
  };
  return texts[standing];
}

/** A move disconnects the readers. So the address leaves a usable standby only for a node with the role reader. */
export function chooseReadersNode(view: View, vip: ReadersVip, { tracks }: LagMemory): ReadersChoice {
  const standbys = view.nodes.filter(({ role }) => role !== 'Promoted');
  const getStanding = ({ name }: NodeView): Standing => tracks.get(name)?.standing ?? 'disconnected';
  const describe = (node: NodeView): string =>
    `${node.name} ${findExclusion(view, node, vip) ?? describeStanding(getStanding(node), vip)}`;
  const permitted = standbys.filter((node) => findExclusion(view, node, vip) === undefined);
  const usable = [
    ...permitted.filter((node) => isChosen(node) && !['lagging', 'disconnected'].includes(getStanding(node))),
    ...permitted.filter((node) => getStanding(node) === 'fit'),
  ];
  const best = usable.find(isReader) ?? usable[0];
  return best === undefined
    ? { because: standbys.map(describe).join('; ') }
    : { standby: best.name, because: describe(best) };
}
