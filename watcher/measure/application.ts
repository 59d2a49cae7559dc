// Repeats the measurement of the application's databases and logins, on the primary.
import { findNode } from '../../lib/pacemaker/cib/region-view.ts';
import { createApplicationMeter } from '../../status/collect/application/meter.ts';
import { keepLocalTarget } from '../../status/collect/server/service-access.ts';
import { readAgentParameters } from '../../status/facts/agent-parameters.ts';
import { applicationTopic, type ApplicationState } from '../../status/facts/topics/application.ts';
import { isSettled, type MeasureContext, type Measurer } from '../measurer.ts';
import { selectQueryRunner, type StandingSession } from '../standing-session.ts';

export function createApplicationMeasurer(session: StandingSession): Measurer<ApplicationState> {
  const measureApplication = createApplicationMeter();
  const withTarget = keepLocalTarget();
  const measure = async (context: MeasureContext): Promise<ApplicationState | undefined> => {
    if (!isSettled(context) || findNode(context.view, context.node)?.role !== 'Promoted') return undefined;
    return withTarget(context, (target) =>
      measureApplication({ ...target, via: selectQueryRunner(session, context) }, readAgentParameters(context.view)),
    );
  };
  // The history needs the settings that were in force at a failover, and the logins in use are learned from samples.
  return { topic: applicationTopic, intervalMs: 6500, limitMs: 10_000, restMs: 40_000, measure };
}
