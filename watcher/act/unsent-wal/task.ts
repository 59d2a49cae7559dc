// Offers this node's WAL, and tells the agent whose WAL it can fetch. So no promotion in mode sync waits for a closed
// port. The node's own name tells the agent that a watcher runs, which would restart a failed primary.
import { once } from 'node:events';
import type { Server } from 'node:https';
import { monotonicMs, timeOfDayMs } from '../../../lib/host/clock.ts';
import { requireUser } from '../../../lib/host/identity.ts';
import { formatErrorMessage } from '../../../lib/host/system-error.ts';
import { findNode, getAttribute } from '../../../lib/pacemaker/cib/region-view.ts';
import { createMembersReader, type Members } from '../../../lib/pacemaker/corosync/members.ts';
import { formatSlotBundle, readSlotBundle, readWholeSegment } from '../../../lib/postgres/slots/bundle.ts';
import { removeStageOlderThan } from '../../../lib/postgres/slots/install.ts';
import { greetWalServer, createWalServer } from '../../../lib/postgres/wal/unsent/channel.ts';
import type { WalOwner } from '../../../lib/postgres/wal/unsent/folder.ts';
import { readWalFrom } from '../../../lib/postgres/wal/unsent/source.ts';
import { attributes } from '../../../meta/attributes.ts';
import { parseWalSources, unsentWalPort } from '../../../meta/wal/unsent.ts';
import { writeAttribute } from '../../../operate/roles/change/programs.ts';
import { readAgentParameters } from '../../../status/facts/agent-parameters.ts';
import { walSourcesTopic, type WalSources } from '../../../status/facts/topics/wal-sources.ts';
import type { Actor } from '../../actor.ts';
import type { MeasureContext } from '../../measurer.ts';
import { judgeSources, type Failure } from './sources.ts';

const greetingMs = 5000;
/** How long WAL that was fetched for slots waits for its switchover. */
const stagedWalMs = 600_000;

/** Returns why the node does not answer, by the name of each online node; undefined for one that answers. */
async function greetPeers(
  { peers, secret }: Members,
  { view }: MeasureContext,
): Promise<Map<string, string | undefined>> {
  const greet = async ({ name, hosts: [host] }: Members['own']): Promise<[string, string | undefined]> => {
    const signal = AbortSignal.timeout(greetingMs);
    const because = await greetWalServer({ host, port: unsentWalPort, secret }, signal).then(
      () => undefined,
      (error: unknown) => (signal.aborted ? 'no answer' : formatErrorMessage(error)),
    );
    return [name.toLowerCase(), because];
  };
  return new Map(await Promise.all(peers.filter(({ name }) => findNode(view, name)?.online === true).map(greet)));
}

const readSources = ({ view, node }: MeasureContext): readonly string[] =>
  parseWalSources(getAttribute(view, findNode(view, node), 'walSources'));

async function publishSources(sources: readonly string[], context: MeasureContext): Promise<void> {
  const value = sources.join(' ');
  if (value === readSources(context).join(' ')) return;
  const { name, lifetime } = attributes.walSources;
  const { node, view, exec } = context;
  await writeAttribute({ node, name: name(view.resource), lifetime, value: value || undefined }, exec);
}

type WalOffer = {
  /** Listens at the node's present address, with its present key and data directory, which it returns. */
  readonly renew: (members: Members, context: MeasureContext) => Promise<WalOwner>;
  readonly end: () => void;
};

/** Offers this node's WAL and slots. That only reads, so it needs no proof that the server has stopped. */
function createWalOffer(): WalOffer {
  let offered: { readonly settings: string; readonly server: Server; readonly owner: WalOwner } | undefined;
  const end = (): void => {
    offered?.server.close();
    offered = undefined;
  };
  const renew: WalOffer['renew'] = async ({ own, secret }, { view, exec, log }) => {
    const { pgdata: data, pgdba } = readAgentParameters(view);
    const settings = JSON.stringify([own.hosts[0], secret, data, pgdba]);
    if (offered?.settings === settings) return offered.owner;
    end();
    const user = await requireUser(pgdba, exec);
    const owner = { data, user };
    const server = createWalServer({
      secret,
      log,
      read: (request) => readWalFrom(request, owner),
      readSlots: () => formatSlotBundle(readSlotBundle(owner, () => true)),
      readSegment: (name) => readWholeSegment(owner, name),
    }).unref();
    await once(server.listen(unsentWalPort, own.hosts[0]), 'listening');
    server.on('error', (error) => log(`the offer of unsent WAL has a failure: ${error.message}`));
    offered = { settings, server, owner };
    return owner;
  };
  return { renew, end };
}

export function createUnsentWalTask(): Actor<WalSources> {
  const offer = createWalOffer();
  let readMembers: (() => Members) | undefined;
  let failures: ReadonlyMap<string, Failure> = new Map();
  return {
    topic: walSourcesTopic,
    intervalMs: 60_000,
    limitMs: 60_000,
    isUrgent: () => failures.size > 0,
    act: async (context) => {
      readMembers ??= createMembersReader(context.node);
      const members = readMembers();
      const owner = await offer.renew(members, context);
      const answers = await greetPeers(members, context);
      const judged = judgeSources({ sources: readSources(context), failures }, answers, monotonicMs());
      failures = judged.failures;
      const own = members.own.name.toLowerCase();
      await publishSources([...new Set([own, ...judged.sources])].toSorted(), context);
      removeStageOlderThan(timeOfDayMs() - stagedWalMs, owner);
      return { unreachable: judged.unreachable };
    },
    withdraw: (context) => {
      offer.end();
      return publishSources([], context);
    },
  };
}
