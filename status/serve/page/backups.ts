// Draws the results of the backup jobs. The status's warnings decide which of them are overdue. Pure.
import type { RegionRecord } from '../../../lib/pacemaker/status-record.ts';
import type { StatusObject } from '../../report/status-object.ts';
import { element as e, type Content, type Html } from './html.ts';
import { describeAge, drawNote, drawSection, drawSign, drawTime, type Tone } from './parts.ts';

type Result = NonNullable<RegionRecord['backups']>[number];

const jobs = [
  { job: 'backup', title: 'Last backup', code: 'BACKUP_OLD' },
  { job: 'check', title: 'Last check of the backups', code: 'BACKUP_DAMAGED' },
  { job: 'proof', title: 'Last restore proof', code: 'RESTORE_UNPROVEN' },
] as const;

export function drawBackups(status: StatusObject, results: readonly Result[], nowMs: number): Html {
  if (status.last_backup == null && results.length === 0)
    return drawSection(
      'backups',
      'Backups',
      e(
        'p',
        { class: 'card' },
        'cfha has no record of a backup. The key ',
        e('code', {}, 'backup'),
        ' of the region file or sites file schedules backups.',
      ),
    );
  const tiles = jobs.map(({ job, title, code }) => {
    const result = results.find((one) => one.job === job) ?? { job, succeeded_at: 0, failed: false };
    const warning = status.warnings.find((one) => one.code === code)?.says;
    return e('div', { class: 'card' }, e('h3', {}, title), drawResult(result, warning, nowMs));
  });
  return drawSection('backups', 'Backups', e('div', { class: 'tiles' }, tiles));
}

function drawResult(result: Result, warning: string | undefined, nowMs: number): Content {
  const atMs = result.succeeded_at * 1000;
  const age = atMs === 0 ? 'never' : describeAge(atMs, nowMs);
  return [
    e('div', { class: 'lead' }, drawSign(judgeResult(result, warning)), e('b', {}, result.failed ? 'failed' : age)),
    warning !== undefined && e('p', {}, warning),
    atMs > 0 && drawNote(result.failed && 'last success: ', drawTime(atMs)),
  ];
}

function judgeResult({ failed, succeeded_at: at }: Result, warning: string | undefined): Tone {
  if (failed) return 'bad';
  if (warning !== undefined) return 'warning';
  return at === 0 ? 'unknown' : 'good';
}
