// Repeats the measurement of this server's fitness to be the primary.
import { monotonicMs } from '../../lib/host/clock.ts';
import { findNode } from '../../lib/pacemaker/cib/region-view.ts';
import { createNeedsReader } from '../../status/collect/fitness/catalog.ts';
import { listNodeHosts } from '../../status/collect/fitness/hosts.ts';
import { measureFitness } from '../../status/collect/fitness/meter.ts';
import { keepLocalTarget } from '../../status/collect/server/service-access.ts';
import { readRequest } from '../../status/facts/request.ts';
import { serverTopic, type ServerFitness } from '../../status/facts/topics/server.ts';
import { hasNewRequest, isSettled, longRestMs, type MeasureContext, type Measurer } from '../measurer.ts';

const intervalMs = 20_000;

export function createServerMeasurer(): Measurer<ServerFitness> {
  let readNeeds = createNeedsReader();
  let request = '';
  const withTarget = keepLocalTarget();
  let last: { readonly value?: ServerFitness; readonly atMs: number } = { atMs: 0 };
  const measure = async (context: MeasureContext): Promise<ServerFitness | undefined> => {
    // A change of roles gets the processor and the server for itself. The end of the change causes a new measurement.
    if (!isSettled(context)) return monotonicMs() - last.atMs < 2 * intervalMs ? last.value : undefined;
    // A planned change of the primary wants every database of its successor read again.
    const isStandby = findNode(context.view, context.node)?.role !== 'Promoted';
    if (isStandby && hasNewRequest(context, request)) {
      readNeeds = createNeedsReader();
      request = readRequest(context.view);
    }
    last = {
      value: await withTarget(context, async (target) =>
        measureFitness({ ...context, hosts: await listNodeHosts() }, target, readNeeds),
      ),
      atMs: monotonicMs(),
    };
    return last.value;
  };
  return { topic: serverTopic, intervalMs, limitMs: 10_000, restMs: longRestMs, measure };
}
