// cfha backup restore and restore-region
import { resolve } from 'node:path';
import type { Argv } from 'yargs';
import { findServerPathFault } from '../../../lib/config-file/path-rules.ts';
import { parseAddedSettings } from '../../../backup/rules/added-settings.ts';
import { formatTarget, parseTarget, targetFormsText, type RestoreTarget } from '../../../backup/rules/target.ts';
import { timeOfDayMs } from '../../../lib/host/clock.ts';
import type { CommandContext } from '../../context.ts';
import { addUpdateAndRestoreOptions, formatExitCodes } from '../../help.ts';
import { jobExitCodes, jobOptions } from '../../job-options.ts';
import { refuseValue } from '../../option-values.ts';
import { runBackupCommand } from './job.ts';

export function addRestoreCommand(backup: Argv, context: CommandContext): Argv {
  return backup.command(
    'restore',
    'Restore to a point in time in a separate directory; the region is not changed',
    (command) =>
      command
        .option('to', {
          type: 'string',
          demandOption: true,
          requiresArg: true,
          coerce: parseTargetOption,
          describe: `Recovery target: ${targetFormsText}`,
        })
        .option('into', {
          type: 'string',
          requiresArg: true,
          coerce: parseDirectoryOption,
          describe: 'New data directory; the user postgres creates it',
        })
        .option('temporary', {
          type: 'boolean',
          conflicts: 'into',
          describe: 'Run a server with the data until Ctrl-C, then remove the data',
        })
        .option('stage-tablespaces', {
          type: 'boolean',
          implies: 'into',
          describe:
            'Restore each tablespace on its own volume, into LOCATION/cfha-next; default: into the new data directory',
        })
        .option('stage-free-tablespaces', {
          type: 'boolean',
          implies: 'into',
          conflicts: 'stage-tablespaces',
          describe:
            'Like --stage-tablespaces, but only for the locations that postgres can use, and that have no other data',
        })
        .option('plan', { type: 'boolean', describe: 'Only show the backup, its size and its tablespaces' })
        .options({ ...backupAndTimelineOptions, ...addedSettingsOption, ...jobOptions })
        .check(
          ({ into, temporary, plan }) =>
            into !== undefined ||
            plan === true ||
            temporary === true ||
            'the destination is missing: add --into DIRECTORY or --temporary',
        )
        .example(
          '$0 backup restore --to "2026-12-19 14:30" --temporary',
          'to dump a table that was dropped after that time',
        )
        .example('$0 backup restore --to latest --into /var/lib/pgsql/restored', 'replay all WAL in the archive')
        .example('$0 backup restore --to latest --temporary --set shared_buffers=8GB', 'replay faster')
        .epilogue(formatExitCodes(jobExitCodes)),
    async ({ to: target, into, from, timeline, set: settings = {}, stageTablespaces, plan, ...options }) => {
      const { printRestorePlan, restoreIntoDirectory, restoreTemporarily } = await import('../../../backup/restore.ts');
      const request = { target, from, timeline, settings };
      const staging = options.stageFreeTablespaces === true ? 'stage-free' : 'keep';
      const call = { ...options, name: 'backup restore' };
      if (plan === true) return runBackupCommand(context, call, (job) => printRestorePlan(job, request));
      return runBackupCommand(context, { ...call, lock: 'restore', confines: true }, (job) =>
        into === undefined
          ? restoreTemporarily(job, request)
          : restoreIntoDirectory(job, request, { into, purpose: stageTablespaces === true ? 'stage' : staging }),
      );
    },
  );
}

export function addRestoreRegionCommand(backup: Argv, { terminal, exitWith }: CommandContext): Argv {
  return backup.command(
    'restore-region <file>',
    'Restore the whole region to a point in time; the former data are kept until --accept',
    (command) =>
      addUpdateAndRestoreOptions(command)
        .option('to', {
          type: 'string',
          requiresArg: true,
          coerce: parseTargetOption,
          describe: `Recovery target: ${targetFormsText}`,
        })
        .options({ ...backupAndTimelineOptions, ...addedSettingsOption })
        .check(
          ({ to, back, accept }) =>
            to !== undefined || back === true || accept === true || 'add --to POINT, --back or --accept',
        )
        .example(
          '$0 backup restore-region region.yaml --to "2026-12-19 14:30"',
          'from an administrator’s host, after a failed migration',
        ),
    async ({ to, from, timeline, set: settings, ...options }) => {
      const values = Object.entries({ to: to && formatTarget(to), from, timeline });
      const target = values.flatMap(([name, value]) => (value === undefined ? [] : `--${name}=${value}`));
      exitWith(
        await (
          await import('../../../update/command.ts')
        ).procedureCommand({ ...options, target, settings }, terminal()),
      );
    },
  );
}

function parseTargetOption(text: string): RestoreTarget {
  const target = parseTarget(text, timeOfDayMs());
  return 'problem' in target ? refuseValue('to', text, target.problem) : target;
}

const parseTimelineOption = (text: string): number =>
  /^[1-9]\d{0,8}$/.test(text) ? Number(text) : refuseValue('timeline', text, 'expected a positive whole number');

function parseDirectoryOption(text: string): string {
  const fault = /^\/./.test(text) ? findServerPathFault(text) : 'an absolute path';
  return fault === undefined ? resolve(text) : refuseValue('into', text, `expected ${fault}`);
}

const addedSettingsOption = {
  set: {
    type: 'string',
    array: true,
    nargs: 1,
    requiresArg: true,
    coerce: parseAddedSettings,
    describe: 'NAME=VALUE: a setting of PostgreSQL for the server that replays the WAL; may be repeated',
  },
} as const;

const backupAndTimelineOptions = {
  from: {
    type: 'string',
    requiresArg: true,
    describe: 'ID of the backup to start from; default: the newest backup before the target',
  },
  timeline: {
    type: 'string',
    requiresArg: true,
    coerce: parseTimelineOption,
    describe: 'Timeline of the target; default: the primary’s timeline',
  },
} as const;
