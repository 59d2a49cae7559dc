// Offers this node's WAL and slots to the other nodes. It only reads, so it needs no proof that the server has stopped.
import { once } from 'node:events';
import type { Server } from 'node:https';
import { requireUser } from '../../../lib/host/identity.ts';
import type { Members } from '../../../lib/pacemaker/corosync/members.ts';
import { formatSlotBundle, readSlotBundle, readWholeSegment } from '../../../lib/postgres/slots/bundle.ts';
import { createWalServer } from '../../../lib/postgres/wal/unsent/channel.ts';
import type { WalOwner } from '../../../lib/postgres/wal/unsent/folder.ts';
import { readWalFrom } from '../../../lib/postgres/wal/unsent/source.ts';
import { unsentWalPort } from '../../../meta/wal/unsent.ts';
import { readAgentParameters } from '../../../status/facts/agent-parameters.ts';
import type { MeasureContext } from '../../measurer.ts';

export type WalOffer = {
  /** Listens at the node's present address, with its present key and data directory, which it returns. */
  readonly renew: (members: Members, context: MeasureContext) => Promise<WalOwner>;
  readonly end: () => void;
};

export function createWalOffer(): WalOffer {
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
