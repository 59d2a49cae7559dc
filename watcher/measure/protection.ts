// Notes in the journal whether the primary's commits wait for a standby. After the loss of that node, `cfha history`
// needs the other nodes' notes.
import * as z from 'zod';
import { findPrimaryNode } from '../../lib/pacemaker/cib/region-view.ts';
import { readMeasurements } from '../../status/collect/measurements.ts';
import { readTopic, type Topic } from '../../status/facts/topic.ts';
import { applicationTopic } from '../../status/facts/topics/application.ts';
import { describeLaxSetting } from '../../status/judge/servers/durability.ts';
import type { MeasureContext, Measurer } from '../measurer.ts';
import { logMarks } from '../../meta/logged-values.ts';

const topic: Topic<boolean> = { name: 'protected', subject: 'the settings of the primary', schema: z.boolean() };

export function createProtectionMeasurer(): Measurer<boolean> {
  let noted = '';
  const measure = async ({ view, exec, log }: MeasureContext): Promise<boolean | undefined> => {
    const primary = findPrimaryNode(view);
    if (primary === undefined || view.parameters['rep_mode'] !== 'sync') return undefined;
    const reading = readTopic(await readMeasurements(exec), primary, applicationTopic);
    if ('unknown' in reading) return undefined;
    const lax = reading.value.lax
      .filter(({ name }) => name === 'synchronous_commit')
      .map(describeLaxSetting)
      .join('; ');
    const note =
      lax === '' ? `${logMarks.protected} no setting lets a commit skip the standby` : `[COMMITS_UNPROTECTED] ${lax}`;
    if (note !== noted) log(note);
    noted = note;
    return lax === '';
  };
  return { topic, intervalMs: 15_000, limitMs: 10_000, measure };
}
