// cfha feed pause, resume, skip and remove
import { declareCommand } from '../../declaration.ts';
import { declareSwitch } from '../../options/values.ts';
import { feedChange } from './options.ts';

export const pauseDeclaration = declareCommand({
  ...feedChange,
  word: 'pause',
  summary: 'Pause the replication into the global database, and show how long the regions can retain WAL for it',
  group: 'upkeep',
  examples: [['cfha feed pause --region 10', 'before an upgrade of the application in region 10']],
  run: async ({ file, region, plan, yes, json }, { terminal }) => {
    const { feedPauseCommand } = await import('../../../feed/commands/changes.ts');
    return feedPauseCommand({ file, regions: region, plan, yes, json }, terminal());
  },
});

export const resumeDeclaration = declareCommand({
  ...feedChange,
  word: 'resume',
  summary: 'Resume the replication into the global database, unless a table differs in a way that would stop it',
  group: 'upkeep',
  examples: [['cfha feed resume', 'after the upgrade of all databases']],
  run: async ({ file, region, plan, yes, json }, { terminal }) => {
    const { feedResumeCommand } = await import('../../../feed/commands/changes.ts');
    return feedResumeCommand({ file, regions: region, plan, yes, json }, terminal());
  },
});

export const skipDeclaration = declareCommand({
  ...feedChange,
  word: 'skip',
  summary: 'Show the transaction at which the replication from a region has stopped, and skip that transaction',
  group: 'data',
  examples: [
    ['cfha feed skip --region 10', 'if a row in the global database causes a conflict, and its value does not matter'],
    ['cfha feed repair --region 10', 'afterwards: copies the rows of the skipped transaction'],
  ],
  run: async ({ file, region, plan, yes, json }, { terminal }) => {
    const { feedSkipCommand } = await import('../../../feed/commands/skip.ts');
    return feedSkipCommand({ file, regions: region, plan, yes, json }, terminal());
  },
});

export const removeDeclaration = declareCommand({
  ...feedChange,
  word: 'remove',
  summary: 'Remove the feed: subscription, slot, and the publication and role that cfha has created; copied rows stay',
  group: 'build',
  options: {
    ...feedChange.options,
    'abandon-slots': declareSwitch(
      'Also remove the feeds of regions that do not answer; their slots stay in those regions',
    ),
  },
  examples: [['cfha feed remove --region 10', 'region 10 leaves the global database']],
  run: async ({ file, region, abandonSlots, plan, yes, json }, { terminal }) => {
    const { feedRemoveCommand } = await import('../../../feed/commands/changes.ts');
    return feedRemoveCommand({ file, regions: region, abandonSlots, plan, yes, json }, terminal());
  },
});
