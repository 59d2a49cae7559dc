// Offers this node's WAL, and tells the agent whose WAL it can fetch. So no promotion in mode sync waits for a closed
// port. The node's own name tells the agent that a watcher runs, which would restart a failed primary.
import { monotonicMs, timeOfDayMs } from '../../../lib/host/clock.ts';
import { formatErrorMessage } from '../../../lib/host/system-error.ts';
import { findNode, getAttribute } from '../../../lib/pacemaker/cib/region-view.ts';
import { createMembersReader, type Members } from '../../../lib/pacemaker/corosync/members.ts';
import { removeStageOlderThan } from '../../../lib/postgres/slots/install.ts';
import { greetWalServer } from '../../../lib/postgres/wal/unsent/channel.ts';
import { attributes } from '../../../meta/attributes.ts';
import { parseWalSources, unsentWalPort } from '../../../meta/wal/unsent.ts';
import { writeAttribute } from '../../../roles/change/programs.ts';
import { walSourcesTopic, type WalSources } from '../../../status/facts/topics/wal-sources.ts';
import type { Actor } from '../../actor.ts';
import type { MeasureContext } from '../../measurer.ts';
import { createWalOffer } from './offer.ts';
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
