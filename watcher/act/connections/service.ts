// Joins the parts that record, exchange and reset connections. None of them knows Pacemaker.
// docs/concepts/virtual-ip.md
import { isDeepStrictEqual } from 'node:util';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { followLines } from '../../../lib/host/processes/long-running.ts';
import { createChannel, type Channel, type ChannelSettings } from './channel.ts';
import { createHolder, type HolderContext } from './holder.ts';
import { createLedger, type Endpoint } from './ledger.ts';
import { keepLedger } from './saved-ledger.ts';

type ServiceContext = HolderContext & { readonly signal: AbortSignal; readonly file: string };

/** Call both functions at intervals: they also repeat what has failed. */
export type ConnectionService = {
  /** Sets the only endpoints whose connections are recorded and reset. */
  readonly watch: (endpoints: readonly Endpoint[]) => void;
  /** Returns the peers that have not answered since the last call. */
  readonly greet: (settings: ChannelSettings) => Promise<readonly string[]>;
};

async function followAddresses(onChange: () => void, signal: AbortSignal): Promise<void> {
  try {
    for await (const line of followLines(['ip', '-oneline', 'monitor', 'address'], signal)) if (line !== '') onChange();
    throw new OperationalError('the program has ended');
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

/** Works until the signal is aborted. */
export function startConnectionService(context: ServiceContext): ConnectionService {
  const { failures, signal, file } = context;
  let endpoints: readonly Endpoint[] = [];
  let channel: (Channel & { readonly settings: ChannelSettings }) | undefined;
  let monitor: Promise<unknown> | undefined;
  const ledger = createLedger(() => {
    channel?.spread();
    holder.inherit();
    save();
  });
  const holder = createHolder(ledger, context);
  const save = keepLedger(file, ledger, context);
  const follow = (): void =>
    void failures.attempt('reading the addresses', () => holder.follow(signal.aborted ? [] : endpoints));
  signal.addEventListener('abort', follow);
  return {
    watch: (given) => {
      endpoints = given;
      if (monitor !== undefined) failures.note('ip monitor', undefined);
      monitor ??= failures
        .attempt('ip monitor', () => followAddresses(follow, signal))
        .then(() => (monitor = undefined));
      follow();
      save();
    },
    greet: async (settings) => {
      if (channel === undefined || !isDeepStrictEqual(settings, channel.settings)) {
        channel?.close();
        channel = { ...createChannel(settings, ledger, failures), settings };
      }
      await channel.bind();
      return channel.greet();
    },
  };
}
