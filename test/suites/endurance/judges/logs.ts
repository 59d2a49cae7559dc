// No log of a healthy region repeats an error. An event may cause errors, so only the calm between events is read.
import { withoutFigures } from '../../../harness/outages/answer.ts';
import type { Stage } from '../../../harness/region/stage.ts';
import { shell } from '../../../harness/region/words.ts';

const errorPattern = /\b(?:ERROR|FATAL|PANIC|WARNING|error|crit|warning):.*|\b(?:[Ff]ailed|cannot|could not)\b.*/;

const formatSizes = ({ paths }: Stage): string =>
  `stat --format='%s %n' ${paths.data}/log/* /var/log/pacemaker/pacemaker.log >/root/log-sizes`;

const formatReading = (sinceMs: number): string => `
while read -r size file; do tail --bytes=+$((size + 1)) "$file"; done </root/log-sizes | sed -E '/\\s(info|debug): /d'
journalctl --quiet --output=cat --since=@${Math.ceil(sinceMs / 1000)} --unit='cfha-*'`;

/** Does the work, and returns the errors that the nodes have logged meanwhile. */
export async function collectErrors(stage: Stage, work: () => Promise<void>): Promise<readonly string[]> {
  const sinceMs = Date.now();
  await Promise.all(stage.nodes.map((node) => shell(stage, node, formatSizes(stage))));
  await work();
  const texts = await Promise.all(stage.nodes.map((node) => shell(stage, node, formatReading(sinceMs))));
  return texts.flatMap(listErrors);
}

export function listErrors(log: string): readonly string[] {
  return log.split('\n').flatMap((line) => errorPattern.exec(line)?.slice(0, 1) ?? []);
}

/**
 * `calms`: the errors of each calm, the newest last. An error repeats if the newest has it, and the last three have it
 * three times.
 */
export function judgeErrors(calms: readonly (readonly string[])[]): readonly string[] {
  const recent = calms.slice(-3).flat().map(withoutFigures);
  const repeated = (calms.at(-1) ?? [])
    .map(withoutFigures)
    .filter((one) => recent.filter((other) => other === one).length >= 3);
  return [...new Set(repeated)].map((error) => `a log repeats: ${error}`);
}
