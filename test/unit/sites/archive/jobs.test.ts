import { expect, it } from '@jest/globals';
import { planDueWork, runDueWork } from '../../../../backup/commands.ts';
import { mayBePrimary, type Job } from '../../../../lib/jobs/job.ts';
import { createSitePublisher } from '../../../../lib/jobs/site-results.ts';

it('a site that accepts no clients runs no job, and stores no result', async () => {
  const site = { name: 'db1', isServing: () => false, sharesArchive: () => false };
  const job = { site, settings: { data: '/nonexistent' } } as unknown as Job;
  expect([mayBePrimary(job), await runDueWork(job)]).toEqual([false, 0]);
  expect(await planDueWork(job)).toHaveProperty('nothing');
  const { publish, end } = createSitePublisher(site, job.settings.data);
  publish('backup', undefined);
  expect(await end()).toContain('accepts clients');
});
