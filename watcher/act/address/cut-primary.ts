// The primary notices that its clients' network is down, collects the facts for cut-rules.ts, and takes the step.
import { monotonicMs, timeOfDayMs } from '../../../lib/host/clock.ts';
import { isInNetwork } from '../../../lib/host/network/address.ts';
import type { MeasureContext } from '../../measurer.ts';
import type { WatcherContext } from '../../region.ts';
import { createFencer } from '../../storage/fencing.ts';
import { isAddressManaged, isAddressRunning, listRegionAddresses } from './addresses.ts';
import { createAnswerFollower, writeQuestion } from './cut-inquiry.ts';
import { findCutStep, type CutFacts, type CutStep } from './cut-rules.ts';
import { killServer, noSample, sampleServer, type ServerSample } from './cut-server.ts';
import { countReceivedPackets, findDevice, type Device } from './devices.ts';
import { askNeighbours, maxNeighbours } from './neighbours.ts';
import { listCurrentStandbys } from '../../../status/judge/cluster/storage-rules.ts';

type Context = MeasureContext & WatcherContext;

type Cut = {
  readonly id: string;
  readonly readAnswers: ReturnType<typeof createAnswerFollower>;
  sample: ServerSample;
  isAsked?: true;
  logged?: string;
};

/**
 * What a primary knows about the network of `address`. `device`: as last seen working. `sinceMs`: when it received
 * last, at the latest.
 */
export type NetworkWatch = {
  readonly address: string;
  device?: Device;
  packets?: number | undefined;
  sinceMs: number;
  cut?: Cut | undefined;
  /** When the last three cuts began. */
  cutsMs: readonly number[];
  resignedMs: number;
};

/** Two knocks of a standby are missing after this time. */
const noticeMs = 1900;
/**
 * Without a standby that knocks, a network may be silent all the time. Such a network is examined at most three times
 * in this time.
 */
const calmMs = 60_000;
/** For this time after its end, the CIB may still show the primary. */
const endingMs = 10_000;

export function createNetworkWatch(address: string): NetworkWatch {
  return { address, sinceMs: monotonicMs(), cutsMs: [], resignedMs: -Infinity };
}

/** Starts no process. A received packet ends a cut, and so does a change of the carrier. */
export function listen(watch: NetworkWatch): void {
  const device = findDevice(watch.address);
  const packets = device && countReceivedPackets(device);
  if (device !== undefined) watch.device = device;
  if (packets !== watch.packets) {
    watch.packets = packets;
    watch.sinceMs = monotonicMs();
    watch.cut = undefined;
  }
}

function isSuspect({ packets, sinceMs, cutsMs }: NetworkWatch): boolean {
  const nowMs = monotonicMs();
  return packets === undefined || (nowMs - sinceMs >= noticeMs && nowMs - (cutsMs.at(-3) ?? -Infinity) > calmMs);
}

/** The answer of any neighbour is a received packet. */
async function inquire({ device, packets }: NetworkWatch, cut: Cut, context: Context): Promise<void> {
  const isSilent = device !== undefined && packets !== undefined;
  cut.sample = await sampleServer(cut.sample, context);
  if (cut.isAsked === true) return;
  const { network = '', addresses: own = [] } = device ?? {};
  const clients = cut.sample.clients.filter((one) => isInNetwork(one, network)).slice(0, maxNeighbours);
  const hosts = isSilent ? await askNeighbours(device, { also: clients, except: [] }, context.exec) : clients;
  await writeQuestion({ id: cut.id, own, hosts }, context);
  cut.isAsked = true;
}

function gatherFacts(watch: NetworkWatch, context: Context): Omit<CutFacts, 'testimonies' | 'replication'> {
  const { view, node } = context;
  const vip = listRegionAddresses(context).find(({ address }) => address === watch.address);
  return {
    view,
    node,
    cut: watch.packets === undefined ? 'down' : 'silent',
    cutMs: monotonicMs() - watch.sinceMs,
    isAddressManaged: vip !== undefined && isAddressManaged(context, vip),
    isAddressRunning: vip !== undefined && isAddressRunning(context, vip),
    isReplicationDown: findDevice(view.parameters['master_ip'] ?? '') === undefined,
    sinceResignationMs: monotonicMs() - watch.resignedMs,
  };
}

function describeStep(step: CutStep): string {
  if (step.do === 'wait') return `no failover: ${step.because}`;
  return `${step.do === 'kill' ? 'killing the server' : 'fencing this node'}, so that a standby takes over`;
}

async function followCut(watch: NetworkWatch, cut: Cut, earlier: Context): Promise<void> {
  await inquire(watch, cut, earlier);
  const [testimonies, region] = await Promise.all([cut.readAnswers(), earlier.readRegion()]);
  listen(watch);
  if (watch.cut !== cut) return;
  const context = { ...earlier, ...region };
  const facts = { ...gatherFacts(watch, context), testimonies, replication: cut.sample };
  const step = findCutStep(facts);
  const line = `the network of ${watch.address} is ${facts.cut} on this node; ${describeStep(step)}`;
  if (line !== cut.logged) context.log(line);
  cut.logged = line;
  if (step.do === 'wait') return;
  watch.resignedMs = monotonicMs();
  // The fencer's own line would blame the storage.
  if (step.do === 'fence') await createFencer({ ...context, log: () => undefined })(context.node, context.cib);
  else await killServer(context);
}

/** A primary's work of each second, after `listen`. */
export async function examineNetwork(watch: NetworkWatch, context: Context): Promise<void> {
  if (monotonicMs() - watch.resignedMs < endingMs || (watch.cut === undefined && !isSuspect(watch))) return;
  if (listCurrentStandbys(context.view).length === 0) {
    watch.cut = undefined;
    return;
  }
  if (watch.cut === undefined) {
    const id = String(timeOfDayMs());
    watch.cut = { id, readAnswers: createAnswerFollower(id, context.exec), sample: noSample };
    watch.cutsMs = [...watch.cutsMs.slice(-2), monotonicMs()];
    // An earlier silence may only mean that no host has sent anything.
    watch.sinceMs = Math.max(watch.sinceMs, monotonicMs() - noticeMs);
  }
  await followCut(watch, watch.cut, context);
}
