// cfha stop, cfha start and cfha remove
import { declareCommand } from '../declaration.ts';
import { changeOptions, lossOptions, procedureExitCodes, regionFilePositional } from '../options/shared.ts';
import { declareSwitch, declareText } from '../options/values.ts';

const common = {
  group: 'upkeep',
  target: 'region',
  effect: 'changes data',
  positionals: { file: regionFilePositional },
  exitCodes: procedureExitCodes,
} as const;

export const stopDeclaration = declareCommand({
  ...common,
  word: 'stop',
  summary: 'Stop PostgreSQL and the cluster on all nodes, until cfha start',
  options: { ...lossOptions, ...changeOptions },
  examples: [['cfha stop region.yaml', 'before you power the nodes off']],
  run: async (options, { terminal }) => {
    const { lifecycleCommand } = await import('../../operate/update/lifecycle/command.ts');
    const { planStop } = await import('../../operate/update/lifecycle/stop.ts');
    return lifecycleCommand(planStop, options, terminal());
  },
});

export const startDeclaration = declareCommand({
  ...common,
  word: 'start',
  summary: 'Start a region after cfha stop or a loss of power, even if only one node returns',
  options: {
    'confirm-off': { ...declareText('Node that you have made sure is off; may be repeated'), array: true, nargs: 1 },
    'accept-loss': { ...declareText('Start even if only a missing node may have the last commits'), choices: ['all'] },
    'ignore-device': declareSwitch('Continue although a fence device reports a missing node as on'),
    ...changeOptions,
  },
  examples: [
    ['cfha start region.yaml', 'with the same primary as before cfha stop'],
    ['cfha start region.yaml --confirm-off db1 --plan', 'show what a start without db1 may lose'],
  ],
  run: async ({ confirmOff = [], ...options }, { terminal }) => {
    const { lifecycleCommand } = await import('../../operate/update/lifecycle/command.ts');
    const { planStart } = await import('../../operate/update/lifecycle/start.ts');
    const opened = terminal();
    const request = { ...options, confirmOff, stopping: opened.stopping, runUninterrupted: opened.runUninterrupted };
    return lifecycleCommand((region) => planStart(region, request), request, opened);
  },
});

export const removeDeclaration = declareCommand({
  ...common,
  word: 'remove',
  summary: 'Remove the cluster and cfha, and leave a plain PostgreSQL on the primary',
  options: {
    confirm: declareText('Name of the region; required except with --plan'),
    ...lossOptions,
    ...changeOptions,
  },
  examples: [
    ['cfha remove region.yaml --plan', 'show the steps, and which node keeps the database'],
    ['cfha remove region.yaml --confirm dc1', 'remove the region dc1'],
  ],
  check: ({ confirm, plan }) =>
    plan ||
    confirm !== undefined ||
    'a removal cannot be undone, so name the region: --confirm REGION. To see the steps: --plan',
  run: async (options, { terminal }) => {
    const { lifecycleCommand } = await import('../../operate/update/lifecycle/command.ts');
    const { planRemoval } = await import('../../operate/update/lifecycle/removal/plan.ts');
    return lifecycleCommand((region) => planRemoval(region, options.confirm), options, terminal());
  },
});
