// The backlog samples that a page of `cfha feed status --html` shows. The page itself stores the samples, and each run
// appends new ones.
import * as z from 'zod';
import { parseJson } from '../../lib/json.ts';
import { limits } from '../../lib/limits.ts';
import { computeFeedStatus, type StreamFacts } from '../rules/stream.ts';

const sampleSchema = z.object({
  atMs: z.number().min(0).max(8e15),
  region: z.int(),
  state: z.string().regex(/^[a-z]+$/),
  /** The backlog in bytes of WAL; missing if unknown. */
  bytes: z.number().min(0).optional(),
  /** The timelines of the region and of the global database. A changed timeline indicates a promotion. */
  timeline: z.int().optional(),
  globalTimeline: z.int().optional(),
});

export type BacklogSample = z.infer<typeof sampleSchema>;

/** Returns `earlier` with one new sample for each feed. Drops the oldest samples beyond the limit. */
export function addSamples(
  earlier: readonly BacklogSample[],
  streams: readonly StreamFacts[],
  atMs: number,
): readonly BacklogSample[] {
  const added = streams.map((stream) => {
    const { region, state, backlogBytes: bytes } = computeFeedStatus(stream);
    const timeline = 'readError' in stream.publisher ? undefined : stream.publisher.timeline;
    return { atMs, region, state, bytes, timeline, globalTimeline: stream.subscriber?.timeline };
  });
  return [...earlier, ...added].slice(-limits.feedSamples.max);
}

const samplesStartTag = '<script type="application/json" id="cfha-feed-samples">';

export function formatSamplesElement(samples: readonly BacklogSample[]): string {
  return `${samplesStartTag}${JSON.stringify(samples)}</script>`;
}

/** Returns the samples that a page stores; undefined if the text is not a page of `cfha feed status --html`. */
export function parseSamples(page: string): readonly BacklogSample[] | undefined {
  return z.array(sampleSchema).safeParse(parseJson(page.split(samplesStartTag)[1]?.split('</script>')[0])).data;
}
