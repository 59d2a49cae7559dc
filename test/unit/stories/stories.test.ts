import { describe, expect, it } from '@jest/globals';
import { formatDecisionFacts } from '../../../status/explain/decision-facts.ts';
import { callOf, snapshotOf, tellAgentStory } from '../../tools/stories/agent-story.ts';
import { readFacts, readStory, retell, storyNames } from '../../tools/stories/story.ts';
import { aCall, aSnapshotOfEachState } from '../agent/pretend-region.ts';

describe('the rules decide as recorded (if the change is right: scripts/with-node test/tools/stories/main.ts --update)', () => {
  it.each(storyNames())('%s', async (name) => {
    const text = readStory(name);
    expect((await retell(text)).split('\n')).toEqual(text.split('\n'));
  });
});

describe('the facts that cfha explain prints', () => {
  const agents = storyNames().filter((name) => !name.startsWith('site-'));

  it.each(agents)('lead to the same decisions: %s', async (name) => {
    const facts = readFacts(readStory(name));
    if ('site' in facts) throw new Error('not the story of an agent');
    const printed = readFacts(formatDecisionFacts(snapshotOf(facts), callOf(facts)));
    const { actions, environment, confirm } = facts;
    const more = { actions, ...(environment && { environment }), ...(confirm && { confirm }) };
    expect(await tellAgentStory({ ...(printed as typeof facts), ...more })).toEqual(await tellAgentStory(facts));
  });

  it('contain no password', () => {
    const setting = { value: 'password=hunter2', file: '/data/postgresql.auto.conf', line: 1 };
    const configured = { settings: { primary_conninfo: setting }, limits: undefined };
    const call = aCall({ monitor_password: 'hunter2', primary_conninfo_opt: 'password=hunter2' });
    expect(formatDecisionFacts({ ...aSnapshotOfEachState.standby, configured }, call)).not.toContain('hunter2');
  });
});
