// An ending: one disruption of a region while a client writes. An ending passes if all nodes stream again and no
// acknowledged row is lost.
import { listContradictions, listsText } from '../lists/judge.ts';
import { primaryOf, type Seen } from '../region/seen.ts';
import { begin, type Stage } from '../region/stage.ts';
import { untilMoreRows } from '../region/survived.ts';
import type { Level } from '../suite/entry.ts';
import type { ClientOptions } from '../testbed/client-process.ts';
import type { Report } from '../testbed/client/gaps.ts';
import { addressOf } from '../testbed/layout.ts';
import { waitUntil } from '../waiting.ts';

/** The roles before the disruption. */
export type Pair = Readonly<{ primary: string; standby: string }>;

export type Ending = Readonly<{
  name: string;
  level: Level;
  covers?: readonly string[];
  /** Disrupts the region. After that it must recover by itself. */
  disrupt: (stage: Stage, pair: Pair) => Promise<void>;
  /** Parameters of the resource during the ending, and after it. */
  parameters?: Readonly<{ before: readonly string[]; after: readonly string[] }>;
  /** False: the agent must refuse to recover, and an administrator applies `remedy`. */
  recoversAlone?: boolean;
  /** The administrator's work; by default: remove the lock of a former primary. */
  remedy?: Readonly<{ says: string; act: (stage: Stage, pair: Pair) => Promise<void> }>;
  /** Acknowledged rows that asynchronous replication may lose. */
  maxLostRows?: number;
  /** The limit until all nodes stream again. */
  seconds?: number;
  /** More clients append to lists and read them, at every node's own address. There may be no contradiction. */
  lists?: boolean;
  /** Is called when the client has stopped, before `parameters` are set back. */
  onEnd?: () => void;
}>;

export type Row = Readonly<{
  name: string;
  client: Pick<Report, 'longestGap' | 'longestGapInTable' | 'acknowledged' | 'missing'> | undefined;
  /** Seconds from the end of the disruption until all nodes stream; undefined: never. */
  streamingAfter: number | undefined;
  byItself: boolean;
  needed: string;
  wrong: readonly string[];
}>;

/** Plays an ending on a healthy region. */
export async function playEnding(stage: Stage, ending: Ending): Promise<Row> {
  const pair = await healthyPair(stage);
  if (ending.parameters === undefined) return playWithClient(stage, ending, pair);
  await configure(stage, pair.primary, ending.parameters.before);
  const row = await playWithClient(stage, ending, await readPair(stage));
  // Without all nodes the parameters cannot be set: then the region is built again.
  await configure(stage, pair.primary, ending.parameters.after).catch(() => begin(stage, 'bootstrapped'));
  return row;
}

/** The change may restart PostgreSQL and exchange the roles. */
async function configure(stage: Stage, node: string, parameters: readonly string[]): Promise<void> {
  await stage.must(node, ['pcs', 'resource', 'update', 'postgresql', ...parameters, '--wait=120']);
  await untilAllStream(stage, 60);
}

/** Plays an ending on the region as it is. */
export async function playWithClient(stage: Stage, ending: Ending, pair: Pair): Promise<Row> {
  const client = stage.client(3600, clientsOf(stage, ending));
  try {
    await untilMoreRows(stage, pair.primary, 50);
    await ending.disrupt(stage, pair);
    const { byItself, after, needed } = await recover(stage, ending, pair);
    const primary = primaryOf((await stage.look()) ?? noObservation);
    if (after !== undefined && primary !== undefined) await untilMoreRows(stage, primary, 50);
    const report = await client.stop();
    stage.say(gapsText(report));
    const row = { name: ending.name, client: report, streamingAfter: after, byItself, needed };
    ending.onEnd?.();
    return { ...row, wrong: [...problemsOf(ending, row), ...listProblems(ending, report)] };
  } catch (error) {
    await client.stop().catch(() => undefined);
    const wrong = [error instanceof Error ? error.message : String(error)];
    return { name: ending.name, client: undefined, streamingAfter: undefined, byItself: false, needed: '', wrong };
  }
}

function clientsOf(stage: Stage, { lists }: Ending): Pick<ClientOptions, 'addresses'> {
  return lists === true ? { addresses: stage.nodes.map(addressOf) } : {};
}

function listProblems({ lists }: Ending, report: Report): readonly string[] {
  if (lists !== true) return [];
  return report.lists === undefined ? ['the lists could not be read back'] : listContradictions(report.lists);
}

function gapsText({ gaps, lists }: Report): string {
  const text = `gaps: ${gaps.map(({ seconds }) => `${seconds.toFixed(2)} s`).join(', ') || 'none'}`;
  return lists === undefined ? text : `${text}\n${listsText(lists)}`;
}

const noObservation: Seen = { text: '', online: [], promoted: [], attributes: {}, failures: [] };

/** Builds the region again if it is not healthy. */
export async function healthyPair(stage: Stage): Promise<Pair> {
  const now = await stage.look();
  if (now === undefined || !allStream(stage, now) || now.failures.length > 0) await begin(stage, 'bootstrapped');
  return readPair(stage);
}

export async function readPair(stage: Stage): Promise<Pair> {
  const primary = primaryOf((await stage.look()) ?? noObservation);
  if (primary === undefined) throw new Error('the healthy region has no primary');
  return { primary, standby: stage.otherThan(primary) };
}

/** True if there is one primary, and all other nodes stream from it. */
export function allStream(stage: Stage, seen: Seen): boolean {
  const primary = primaryOf(seen);
  if (primary === undefined || seen.online.length !== stage.nodes.length) return false;
  const streams = (standby: string): boolean =>
    ['postgresql-data-status', 'postgresql-status'].every((name) =>
      /^(STREAMING\||HS:(a?sync)$)/.test(seen.attributes[standby]?.[name] ?? ''),
    );
  return stage.nodes.every((node) => node === primary || streams(node));
}

type Recovery = Readonly<{ byItself: boolean; after: number | undefined; needed: string }>;

async function recover(stage: Stage, ending: Ending, pair: Pair): Promise<Recovery> {
  const start = performance.now();
  const streaming = (seconds: number) => untilAllStream(stage, seconds).then(Boolean, () => false);
  const after = () => (performance.now() - start) / 1000;
  // If the agent must refuse, the nodes must not stream within 40 s.
  if (await streaming(ending.recoversAlone === false ? 40 : (ending.seconds ?? 120)))
    return { byItself: true, after: after(), needed: '' };
  if (ending.recoversAlone !== false) stage.say(await readStatus(stage));
  const help = ending.remedy ?? removeLock;
  await help.act(stage, pair);
  const back = await streaming(120);
  return { byItself: false, after: back ? after() : undefined, needed: help.says };
}

/** Read before the remedy, which removes the reason from the status. */
async function readStatus(stage: Stage): Promise<string> {
  return (await stage.look())?.text ?? 'no node answers crm_mon';
}

const removeLock: NonNullable<Ending['remedy']> = {
  says: 'rm PGSQL.lock, cleanup',
  act: async (stage) => {
    for (const node of stage.nodes.filter((name) => stage.testbed.isOn(name))) {
      await stage.on(node, ['sh', '-c', 'rm -f /var/lib/postgresql/tmp/PGSQL.lock']);
      await stage.on(node, ['crm_resource', '--cleanup', '--resource=postgresql-clone']);
    }
  },
};

function problemsOf(
  { maxLostRows: mayLose = 0, recoversAlone: byItself = true }: Ending,
  row: Omit<Row, 'wrong'>,
): readonly string[] {
  const missing = row.client?.missing ?? 0;
  const when = (holds: boolean, says: string) => (holds ? [says] : []);
  return [
    ...when(missing > mayLose, `${missing} acknowledged rows are lost`),
    ...when(row.streamingAfter === undefined, 'the nodes do not all stream again'),
    ...when(row.byItself && !byItself, 'the region recovered by itself, and must not'),
    ...when(!row.byItself && byItself, 'the region did not recover by itself'),
  ];
}

/** Returns the primary. */
export function untilAllStream(stage: Stage, seconds: number): Promise<string> {
  const find = () => stage.look().then((seen) => seen !== undefined && allStream(stage, seen) && primaryOf(seen));
  return waitUntil('all nodes stream', find, seconds);
}
