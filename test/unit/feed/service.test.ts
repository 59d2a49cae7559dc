import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from '@jest/globals';
import { reachGoals } from '../../../bootstrap/engine/goal-loop.ts';
import { buildRegionContext, listSecrets } from '../../../bootstrap/context.ts';
import { jobFilePaths } from '../../../bootstrap/services/jobs.ts';
import { listGoals } from '../../../bootstrap/plan.ts';
import { readFeedCopy } from '../../../region/file/feed-copy.ts';
import { parseFeedSpec } from '../../../feed/file/feed-file.ts';
import { hashText } from '../../../lib/host/files/transfer.ts';
import type { FeedServiceState } from '../../../meta/feed/service.ts';
import { createLastingJudge } from '../../../status/facts/topics/feed-service.ts';
import { describeRegionRollout } from '../../../operate/update/cfha-upgrade/rolling.ts';
import { upgradeHosts } from '../../../operate/update/cfha-upgrade/rollout.ts';
import { aContext, aSpec, PretendHosts } from '../bootstrap/pretend-hosts.ts';

const folder = mkdtempSync(join(tmpdir(), 'cfha-feed-'));
afterAll(() => rmSync(folder, { recursive: true }));

const regions = [10, 20].map((number) => ({ number, host: `r${number}`, user: 'app' }));
const ownLines = 'global:*:*:*:of-global\nr10:*:*:app:of-ten\nstandby:*:*:app:of-ten\n*:*:*:cfha_feed:of-login\n';
writeFileSync(
  join(folder, 'feed.yaml'),
  JSON.stringify({ passfile: 'pgpass', global: { host: 'global', user: 'admin' }, regions }),
);
writeFileSync(join(folder, 'pgpass'), `r20:*:*:app:of-twenty\n${ownLines}`, { mode: 0o600 });

describe('the key feed', () => {
  const plain = aContext(aSpec());
  const spec = { ...plain.spec, feed: { file: 'feed.yaml', regions: [10] } };
  const context = buildRegionContext({
    ...plain,
    spec,
    passwords: { ...plain.passwords, ...readFeedCopy(spec, folder) },
  });

  it('gives the nodes only the selected regions and their passwords, which the log masks', () => {
    expect(parseFeedSpec(context.passwords.feed?.text ?? '')).toMatchObject({ spec: { regions: [{ number: 10 }] } });
    expect(context.jobFiles.filter(({ content }) => content.includes('of-ten'))).toMatchObject([
      { content: ownLines, mode: '0600' },
    ]);
    expect(listSecrets(context)).toContain('of-global');
  });

  it.each([
    ['feed.file', { file: 'missing.yaml' }],
    ['feed.file', { file: 'pgpass' }],
    ['feed.regions', { file: 'feed.yaml', regions: [30] }],
  ])('reports %s for %j', (path, feed) => {
    expect(readFeedCopy({ ...spec, feed }, folder)).toHaveProperty('problems.0.path', path);
  });

  it('makes an upgrade restart the service on each node', async () => {
    const hosts = new PretendHosts(context);
    await reachGoals(listGoals(context), hosts.facts, hosts);
    hosts.story.length = 0;
    const later = buildRegionContext({
      ...context,
      executable: { path: '/later', bytes: 6, sha256: hashText('/later') },
    });
    expect(await upgradeHosts(describeRegionRollout(later, hosts), hosts.facts)).toMatchObject({ ended: 'done' });
    expect(hosts.story.filter((line) => /(stop|start) cfha-feed/.test(line))).toHaveLength(4);
  });

  it('owns no file of a service that was installed by hand', () => {
    expect(jobFilePaths.filter((path) => /feed\.(yaml|pgpass)|cfha-feed-repair/.test(path))).toEqual([]);
  });
});

describe('the verdict on a repair service', () => {
  const working = (nowMs: number): FeedServiceState => ({ startedMs: 0, writtenMs: nowMs, problems: [] });

  it.each<[string, string, (nowMs: number) => FeedServiceState | undefined]>([
    ['is dead', 'stopped', () => undefined],
    ['hangs', 'stopped', () => working(0)],
    ['keeps crashing', 'stopped', (nowMs) => ({ ...working(nowMs), startedMs: nowMs - 1000 })],
    ['fails', 'failing', (nowMs) => ({ ...working(nowMs), problems: ['no answer'] })],
  ])('that %s is %s after a minute, and never working', (_, state, read) => {
    const judge = createLastingJudge();
    expect([100_000, 159_000, 160_000].map((nowMs) => judge(read(nowMs), nowMs)?.state)).toEqual([
      undefined,
      undefined,
      state,
    ]);
    expect(judge(working(165_000), 165_000)?.state).toBe('working');
  });

  it('is missing on a node without the service', () => {
    const judge = createLastingJudge();
    expect([0, 1e6].map((nowMs) => judge('not installed', nowMs))).toEqual([undefined, undefined]);
  });
});
