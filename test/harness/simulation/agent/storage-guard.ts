// The storage guards, with their real rules. A disk that hangs flushes no WAL until the hang ends, or until its node
// boots again.
import { noticeSeconds } from '../../../../lib/host/storage/storage-condition.ts';
import {
  findNodeToFence,
  shouldHoldMonitor,
  type StorageFacts,
  type StorageReport,
} from '../../../../status/judge/cluster/storage-rules.ts';
import { orderFencing } from '../cluster/fencing.ts';
import { later, onNode, tell, type Node, type World } from '../world.ts';
import { buildView, drawCommandMs } from './view.ts';

/** The least limit, so that the fencing meets the other faults of a schedule. */
const limitSeconds = 15;

function buildReport({ now }: World, { hang }: Node): StorageReport {
  const seconds = hang !== undefined && now < hang.until ? Math.floor((now - hang.since) / 1000) : 0;
  return {
    state: seconds < noticeSeconds ? 'works' : 'stalled',
    seconds,
    detail: '',
    limitSeconds,
    primaryWalSeconds: 0,
  };
}

function buildFacts(world: World, node: Node): StorageFacts {
  const members = world.nodes.filter(({ bit }) => (node.members & bit) !== 0);
  const quorate = world.nodes.length === 2 || 2 * members.length > world.nodes.length;
  return {
    view: { ...buildView(world, node), quorate },
    reports: Object.fromEntries(members.map((one) => [one.name, buildReport(world, one)])),
  };
}

export function isMonitorHeld(world: World, node: Node): boolean {
  return (
    world.schedule.watcher === true && node.hang !== undefined && shouldHoldMonitor(buildFacts(world, node), node.name)
  );
}

export function hangStorage(world: World, hung: Node, ms: number): void {
  hung.hang = { since: world.now, until: world.now + ms };
  if (world.schedule.watcher !== true) return;
  for (const node of world.nodes) guard(world, node, hung);
}

function guard(world: World, node: Node, hung: Node): void {
  if (world.now >= (hung.hang?.until ?? 0)) return;
  if (!node.stack || findTarget(world, node) !== hung.name) return later(world, 1000, () => guard(world, node, hung));
  tell(world, node.name, `its guard finds that the storage of ${hung.name} hangs`);
  onNode(world, node, { ms: drawCommandMs(world), run: () => node.stack && orderFencing(world, node, hung) });
}

function findTarget(world: World, node: Node): string | undefined {
  const counting = Object.fromEntries(world.nodes.map(({ name }) => [name, 'now'] as const));
  const workingSeconds = (world.now - (node.hang?.until ?? 0)) / 1000;
  return findNodeToFence({ ...buildFacts(world, node), node: node.name, counting, workingSeconds });
}
