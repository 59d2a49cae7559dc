import { expect, it } from '@jest/globals';
import type { Attempt } from '../../harness/outages/application.ts';
import type { Fault } from '../../harness/outages/fault.ts';
import { holdTrial } from '../../suites/outages/campaign/trial.ts';
import { answerAt, type Said } from './answers.ts';

/** What the status says and the application gets, after the deeds so far. */
type Region = (deeds: readonly string[]) => Said & Pick<Attempt, 'error'>;

const damage = { fault: { name: 'extension-missing', places: [], cause: '', named: /citext/ }, node: 'db2' };
const green = { code: 0 };

async function listDeeds(region: Region, survived?: Fault['survived']): Promise<readonly string[]> {
  const nodes = ['db1', 'db2'];
  const deeds: string[] = [];
  const attempts: Attempt[] = [];
  const note = (deed: string) => Promise.resolve(void deeds.push(deed));
  let seconds = 0;
  const ask = () => {
    seconds += 6;
    attempts.push({ beganMs: seconds * 1000, endedMs: seconds * 1000, committed: true, ...region(deeds) });
    return Promise.resolve(nodes.map((node) => answerAt(seconds, region(deeds), node)));
  };
  await holdTrial(
    {
      ask,
      attempts,
      nowMs: () => seconds * 1000,
      machines: () => ({ nodes, off: [] }),
      listDamage: () => Promise.resolve(deeds.includes('repair') ? [] : [damage]),
      repair: () => note('repair'),
      take: ({ text }) => note(text),
      withoutPrimary: (work) => note('failover').then(work),
    },
    survived,
  );
  return deeds;
}

const curedBy =
  (deed: string, before: ReturnType<Region>): Region =>
  (deeds) =>
    deeds.includes(deed) ? green : before;

it('tests a promise that is made under a fault', async () => {
  expect(await listDeeds(() => green)).toEqual(['failover']);
});

it('fails if the application does not work after that failover', async () => {
  const region: Region = (deeds) => (deeds.includes('failover') ? { ...green, error: 'no citext' } : green);
  await expect(listDeeds(region)).rejects.toThrow(/^false green.*no citext/);
});

it('repairs a named fault, and runs the advice', async () => {
  const region = curedBy('cfha cleanup', { failover: 'no: db2 lacks citext', todo: 'install it; then cfha cleanup' });
  expect(await listDeeds(region)).toEqual(['repair', 'cfha cleanup']);
});

it.each([
  ['repair', 'cfha explain'],
  ['repair', 'wait: no action is needed'],
  ['cfha confirm-off db2', 'cfha confirm-off db2'],
])('fails if a region needs "%s", and only says "%s" of a running node', async (deed, todo) => {
  await expect(listDeeds(curedBy(deed, { failover: 'no: db2 has failed', todo }))).rejects.toThrow('does not lead');
});

it('gives no help where none may be needed', async () => {
  const region = curedBy('cfha cleanup', { failover: 'no', todo: 'cfha cleanup', error: 'refused' });
  await expect(listDeeds(region, 'without help')).rejects.toThrow('not survived');
  expect(await listDeeds(region, 'by commands')).toContain('cfha cleanup');
});
