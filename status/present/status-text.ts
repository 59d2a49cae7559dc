// The text of `cfha status`: on a node, with `--host` and with `--watch`. Pure.
import { wrapWords } from '../../lib/host/text-box.ts';
import { formatSize } from '../../lib/units/size.ts';
import { unknownWriteCode } from '../../meta/status-problems.ts';
import { readAnswer, type ReportedNode, type ReportedProblem, type StatusObject } from '../report/status-object.ts';
import { formatNodeTable, isSynchronous } from './node-table.ts';

const labelWidth = 24;

/** Returns the lines of one answer; none without a text. */
export function formatAnswer(label: string, texts: readonly (string | null | undefined)[], columns: number): string[] {
  const lines = texts.flatMap((text) => (text == null ? [] : wrapWords(text, columns - labelWidth)));
  return lines.map((line, n) => (n === 0 ? `${label}: ` : '').padEnd(labelWidth) + line);
}

export function formatStatus(status: StatusObject, columns = Infinity): string {
  const answers = listAnswers(status).flatMap(({ label, texts }) => formatAnswer(label, texts, columns));
  return [...answers, '', ...formatNodeTable(status.nodes), ''].join('\n');
}

export type StatusLine = { readonly label: string; readonly texts: readonly string[] };

function answer(label: string, ...given: readonly (string | null | undefined)[]): readonly StatusLine[] {
  const texts = given.filter((text) => text != null);
  return texts.length === 0 ? [] : [{ label, texts }];
}

/** A status that is combined from endpoints, or that comes from cfha 1.0.0, lacks some sentences. The figures stand in for them. */
export function listAnswers(status: StatusObject): readonly StatusLine[] {
  return [
    ...answer('Under way', status.change?.says),
    ...answer('Paused', ...(status.pause ?? [])),
    ...answer('Scheduled switchover', status.schedule),
    ...answer('Writable', addCode(status.write ?? describeWritability(status), status.not_writable)),
    ...answer('Lost on a failure now', status.loss ?? describeLoss(status)),
    ...answer('Failover works', ...describeFailover(status)),
    ...answer('Last failure', ...status.nodes.map(describeLastFailure)),
    ...answer('Readers', status.readers_vip?.says),
    ...answer('Preferred primary', status.preferred_primary?.says),
    ...answer('Backups', status.last_backup),
    ...(status.feeds ?? []).flatMap((one) => answer('Feed', `${one.slot}, backlog ${formatSize(one.backlog_bytes)}`)),
    ...status.warnings.flatMap(({ says, code }) => answer('Warning', addCode(says, code))),
    ...answer('To do', status.todo),
  ];
}

const addCode = (line: string, code: string | null): string => (code === null ? line : `${line} [${code}]`);

function describeLastFailure({ name, last_failure: last }: ReportedNode): string | undefined {
  if (last == null) return undefined;
  return `${name} at ${last.at}${last.in_a_row > 1 ? ` (${last.in_a_row} in a row)` : ''}: ${last.cause}`;
}

function describeWritability({ writable, not_writable: reason, primary, address }: StatusObject): string {
  if (!writable) return reason === unknownWriteCode ? 'unknown' : 'no';
  return `yes, at ${address ?? 'its own address'} (${primary ?? ''})`;
}

function describeLoss({ loss_bytes: bytes, primary, nodes }: StatusObject): string {
  if (primary !== null && bytes !== null && nodes.some(isSynchronous)) return 'nothing acknowledged';
  return bytes === null ? 'unknown' : `${formatSize(bytes)}, and the writes during the failure itself`;
}

function describeFailover({ failover, problems, warnings }: StatusObject): readonly string[] {
  if (problems.length > 0) return problems.map((one, n) => addCode(failover?.[n] ?? addAnswer(one), one.code));
  return failover ?? [warnings.length > 0 ? 'unsure: see the warnings' : 'nothing is reported against it'];
}

/** A problem that only an endpoint shows does not start with an answer. */
function addAnswer(problem: ReportedProblem): string {
  const { code, says } = problem;
  return readAnswer(problem) === undefined ? `${code === 'CLUSTER_SILENT' ? 'unknown' : 'no'}: ${says}` : says;
}
