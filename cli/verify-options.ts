// Options of `cfha verify`, for a region and for a pair of sites.
import type { Argv } from 'yargs';
import { commaListOption, declareDuration } from './option-values.ts';

export function addStaticAndReportOptions<T>(command: Argv<T>) {
  return command
    .option('static', { type: 'boolean', default: false, describe: 'Run the static checks only; nothing is changed' })
    .option('all', { type: 'boolean', default: false, describe: 'Print passed checks, too (--static)' })
    .option('json', { type: 'boolean', default: false, describe: 'Print one JSON object' })
    .option('junit', { type: 'string', requiresArg: true, describe: 'Write the report to this file as JUnit XML' })
    .option('html', { type: 'string', requiresArg: true, describe: 'Write the report to this file as an HTML page' });
}

export function addDrillOptions<T>(command: Argv<T>) {
  return command
    .option('list', {
      type: 'boolean',
      default: false,
      describe: 'List the drills: the failure that each causes, and how long clients wait',
    })
    .option('only', {
      ...commaListOption,
      default: '',
      defaultDescription: 'all',
      describe: 'Run only these drills: names, separated by commas',
    })
    .option('yes', { type: 'boolean', default: false, describe: 'Do not ask for confirmation before the drills' })
    .option('undo', { type: 'boolean', default: false, describe: 'Undo the changes of an interrupted run' })
    .option('max-gap', {
      ...declareDuration('max-gap', 'seconds'),
      describe: 'Fail a drill if clients wait longer than this, such as 30s',
    })
    .option('loss', {
      type: 'boolean',
      default: true,
      describe: '--no-loss: fail a drill that loses an acknowledged write, even in asynchronous mode',
    });
}
