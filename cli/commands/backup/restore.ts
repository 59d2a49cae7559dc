// cfha backup restore and restore-region
import { resolve } from 'node:path';
import { findServerPathFault } from '../../../lib/config-file/path-rules.ts';
import { parseAddedSettings } from '../../../backup/rules/added-settings.ts';
import { formatTarget, parseTarget, targetFormsText, type RestoreTarget } from '../../../backup/rules/target.ts';
import { timeOfDayMs } from '../../../lib/host/clock.ts';
import { declareCommand } from '../../declaration.ts';
import { procedureExitCodes, procedureOptions, regionFilePositional } from '../../options/shared.ts';
import { jobChangeOptions, jobExitCodes } from '../../options/job.ts';
import { declareText, refuseValue } from '../../options/values.ts';
import { runBackupCommand } from './job.ts';

const parseTimelineOption = (text: string): number =>
  /^[1-9]\d{0,8}$/.test(text) ? Number(text) : refuseValue('timeline', text, 'expected a positive whole number');

const addedSettingsOption = {
  set: {
    ...declareText('NAME=VALUE: a setting of PostgreSQL for the server that replays the WAL; may be repeated'),
    array: true,
    nargs: 1,
    coerce: parseAddedSettings,
  },
} as const;

const backupAndTimelineOptions = {
  from: declareText('ID of the backup to start from; default: the newest backup before the target'),
  timeline: { ...declareText('Timeline of the target; default: the primary’s timeline'), coerce: parseTimelineOption },
} as const;

export const restoreDeclaration = declareCommand({
  word: 'restore',
  summary: 'Restore to a point in time in a separate directory; the region is not changed',
  group: 'data',
  target: 'one node',
  // Only the primary can archive its last commits first.
  prefers: 'primary',
  effect: 'changes data',
  options: {
    to: { ...declareText(`Recovery target: ${targetFormsText}`), demandOption: true, coerce: parseTargetOption },
    into: { ...declareText('New data directory; the user postgres creates it'), coerce: parseDirectoryOption },
    temporary: {
      type: 'boolean',
      conflicts: 'into',
      describe: 'Run a server with the data until Ctrl-C, then remove the data',
    },
    'stage-tablespaces': {
      type: 'boolean',
      implies: 'into',
      describe:
        'Restore each tablespace on its own volume, into LOCATION/cfha-next; default: into the new data directory',
    },
    'stage-free-tablespaces': {
      type: 'boolean',
      implies: 'into',
      conflicts: 'stage-tablespaces',
      describe:
        'Like --stage-tablespaces, but only for the locations that postgres can use, and that have no other data',
    },
    ...backupAndTimelineOptions,
    ...addedSettingsOption,
    ...jobChangeOptions,
  },
  check: ({ into, temporary, plan }) =>
    into !== undefined ||
    plan ||
    temporary === true ||
    'the destination is missing: add --into DIRECTORY or --temporary',
  examples: [
    ['cfha backup restore --to "2026-12-19 14:30" --temporary', 'to dump a table that was dropped after that time'],
    ['cfha backup restore --to latest --into /var/lib/pgsql/restored', 'replay all WAL in the archive'],
    ['cfha backup restore --to latest --temporary --set shared_buffers=8GB', 'replay faster'],
  ],
  exitCodes: jobExitCodes,
  resolveTimes: ({ to }) => ({ to: formatTarget(to) }),
  run: async ({ to: target, into, from, timeline, set: settings = {}, stageTablespaces, ...options }, context) => {
    const { planRestore, restoreIntoDirectory, restoreTemporarily } = await import('../../../backup/restore.ts');
    const request = { target, from, timeline, settings };
    const staging = options.stageFreeTablespaces === true ? 'stage-free' : 'keep';
    const purpose = stageTablespaces === true ? 'stage' : staging;
    return runBackupCommand(context, { ...options, name: 'backup restore', lock: 'restore', confines: true }, (job) =>
      job.perform({
        plan: () => planRestore(job, request, into),
        run: () =>
          into === undefined ? restoreTemporarily(job, request) : restoreIntoDirectory(job, request, { into, purpose }),
      }),
    );
  },
});

export const restoreRegionDeclaration = declareCommand({
  word: 'restore-region',
  summary: 'Restore the whole region to a point in time; the former data are kept until --accept',
  group: 'data',
  target: 'region',
  effect: 'changes data',
  positionals: { file: regionFilePositional },
  options: {
    ...procedureOptions,
    to: { ...declareText(`Recovery target: ${targetFormsText}`), coerce: parseTargetOption },
    ...backupAndTimelineOptions,
    ...addedSettingsOption,
  },
  check: ({ to, back, accept }) =>
    to !== undefined || back === true || accept === true || 'add --to POINT, --back or --accept',
  examples: [
    [
      'cfha backup restore-region region.yaml --to "2026-12-19 14:30"',
      'from an administrator’s host, after a failed migration',
    ],
  ],
  exitCodes: procedureExitCodes,
  run: async ({ to, from, timeline, set: settings, ...options }, { terminal }) => {
    const values = Object.entries({ to: to && formatTarget(to), from, timeline });
    const target = values.flatMap(([name, value]) => (value === undefined ? [] : `--${name}=${value}`));
    const { restoreTo } = await import('../../../backup/restore-region/steps.ts');
    const { procedureCommand } = await import('../../../update/command.ts');
    return procedureCommand({ ...options, restore: restoreTo(target), settings }, terminal());
  },
});

function parseTargetOption(text: string): RestoreTarget {
  const target = parseTarget(text, timeOfDayMs());
  return 'problem' in target ? refuseValue('to', text, target.problem) : target;
}

function parseDirectoryOption(text: string): string {
  const fault = /^\/./.test(text) ? findServerPathFault(text) : 'an absolute path';
  return fault === undefined ? resolve(text) : refuseValue('into', text, `expected ${fault}`);
}
