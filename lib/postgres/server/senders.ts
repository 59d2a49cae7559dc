// Selects the WAL sender that stands for a standby. Several senders can have one name, because the server does not
// notice every lost connection. wal_sender_timeout does not apply in the state `startup`, so such a sender remains
// until TCP keepalive ends it. Linux sends the first keepalive after two hours by default. One likely cause is a
// virtual IP that moves away while a standby connects.

type Sender = { readonly name: string; readonly state: string | undefined };

/** The states in which a sender sends WAL, in rising order of progress. Every other state has the rank -1. */
const sendingStates = ['stopping', 'catchup', 'streaming'];

const rankSender = ({ state = '' }: Pick<Sender, 'state'>): number => sendingStates.indexOf(state.toLowerCase());

/** Whether a sender sends WAL. False for an unknown state. */
export const isSendingWal = (sender: Pick<Sender, 'state'>): boolean => rankSender(sender) >= 0;

/**
 * Returns one row of pg_stat_replication for each application_name, in the order of `rows`: the first of the rows with
 * the most progress. Names are compared without case, as in synchronous_standby_names.
 */
export function selectOneSenderPerName<Row>(rows: readonly Row[], describe: (row: Row) => Sender): readonly Row[] {
  const best = new Map<string, Row>();
  for (const row of rows) {
    const sender = describe(row);
    const name = sender.name.toLowerCase();
    const rival = best.get(name);
    if (rival === undefined || rankSender(sender) > rankSender(describe(rival))) best.set(name, row);
  }
  const selected = new Set(best.values());
  return rows.filter((row) => selected.has(row));
}
