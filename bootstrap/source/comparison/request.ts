// Asks the nodes how the region would differ from the old server.
import { parseConfigText } from '../../../lib/postgres/settings/config-text.ts';
import { callNode, type Hosts } from '../../../lib/host/hosts.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { parseAmount } from '../../../lib/postgres/settings/values.ts';
import { nameSlot } from '../../../lib/node/follower/record.ts';
import type { Message } from '../../../region/messages.ts';
import type { RegionContext } from '../../context.ts';
import { listNodeNames } from '../../engine/requirements.ts';
import { serviceUser } from '../../server/data-directory.ts';
import { formatServerSettings } from '../../server/server-settings.ts';
import { formatConnectionString } from '../copy/source-server.ts';
import { formatFollowerConnection } from '../follower/server.ts';
import { compareSourceCall, type Comparison } from './calls.ts';
import { listDifferenceFindings, type Difference } from './difference.ts';
import { describeWishes } from './wishes.ts';

/** cfha.conf has this limit, unless the region file sets another. */
function findSlotLimit({ spec, layout }: RegionContext): number | null {
  const lines = parseConfigText(formatServerSettings(spec, layout));
  const value = lines.findLast(({ name }) => name === 'max_slot_wal_keep_size')?.value ?? '-1';
  const megabytes = parseAmount(value, 'MB');
  return megabytes < 0 ? null : megabytes * 2 ** 20;
}

function describeSlots(context: RegionContext): Comparison['slots'] {
  const { region, nodes, postgres } = context.spec;
  if (postgres.source?.clone?.follow === true)
    return { own: nodes.map(({ name }) => nameSlot(region, name)), limitBytes: findSlotLimit(context) };
  return postgres.source?.in_place === true ? 'kept' : 'lost';
}

/** The result has passwords. */
export function buildComparison(context: RegionContext, copy?: Comparison['copy']): Comparison {
  const { clone, dump, upgrade } = context.spec.postgres.source ?? {};
  const server = clone ?? dump;
  return {
    bindir: context.layout.bindir,
    wishes: describeWishes(context),
    source: server && {
      connection: formatConnectionString(server),
      password: context.passwords.source,
      address: server.address,
    },
    oldData: upgrade?.data,
    isPhysical: (dump ?? upgrade) === undefined,
    slots: describeSlots(context),
    copy,
  };
}

export async function askDifferences(hosts: Hosts, on: string, request: Comparison): Promise<readonly Difference[]> {
  return callNode(hosts, { on, user: serviceUser, seconds: Infinity }, compareSourceCall, request);
}

/**
 * Compares before any downtime. Each node that follows the old server compares its own copy. `local`: the connection
 * to a source that still runs on the first node.
 */
export async function listSourceDifferences(
  context: RegionContext,
  hosts: Hosts,
  local: string | undefined,
): Promise<Message[]> {
  const { spec, layout, move } = context;
  // The clients stay on the old server for now.
  if (move === 'follow' || move === 'prepare') return [];
  const isFollowed = move === 'cutover' || move === 'rehearse';
  const copy = { connection: formatFollowerConnection(spec.postgres.port), data: layout.building, isFinished: false };
  const request = buildComparison(context, isFollowed ? copy : undefined);
  const source = local === undefined ? request.source : { connection: local, password: '' };
  if (source === undefined && request.oldData === undefined) return [];
  const ask = async (on: string): Promise<readonly Difference[] | Message> => {
    try {
      return await askDifferences(hosts, on, { ...request, source });
    } catch (error) {
      if (!(error instanceof OperationalError)) throw error;
      const because = `it cannot be compared with the region: ${error.message}`;
      return { code: 'SOURCE_UNUSABLE', host: on, what: source?.address ?? request.oldData ?? layout.data, because };
    }
  };
  const answers = await Promise.all((isFollowed ? listNodeNames(context) : [layout.first.name]).map(ask));
  const failures = answers.filter((answer) => 'code' in answer);
  return [...failures, ...listDifferenceFindings(answers.flatMap((answer) => ('code' in answer ? [] : answer)))];
}
