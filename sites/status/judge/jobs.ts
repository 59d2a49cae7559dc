// The results of a pair's backup jobs, as its sites report them. Pure.
import * as z from 'zod';
import { recordOf } from '../../../lib/record-schema.ts';
import type { NodeAttributes } from '../../../meta/job-results.ts';
import type { Topic } from '../../../status/facts/topic.ts';
import type { JobRecords } from '../../../status/judge/nodes/job-findings.ts';
import { readValue } from '../../../status/judge/servers/members.ts';
import type { Pair } from './pair.ts';

export const jobsTopic: Topic<readonly NodeAttributes[]> = {
  name: 'jobs',
  subject: 'the results of its backups',
  schema: z.array(z.object({ name: z.string(), attributes: recordOf(z.string()) })),
};

export const selectJobRecords = (pair: Pair): JobRecords => ({
  nodes: pair.members.flatMap((member) => readValue(pair, member, jobsTopic) ?? []),
  isOfPair: true,
});
