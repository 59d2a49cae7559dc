// cfha export --ha-cluster FILE: reads the versions and paths on the nodes, and prints the region's cluster as
// variables of the Ansible role ha_cluster.
import { dirname, resolve } from 'node:path';
import { connectHosts } from '../../lib/host/connections.ts';
import type { Output } from '../../lib/host/terminal.ts';
import { createPrinter } from '../engine/output/printer.ts';
import { settleMissingKeys } from '../missing-keys.ts';
import { surveyNodes } from '../preflight/measure/preflight-scripts.ts';
import type { Message } from '../../region/messages.ts';
import type { SurveyResult } from '../preflight/findings/hosts.ts';
import { findLayoutAndDialect, selectUsableHosts } from '../preflight/usable-hosts.ts';
import { readRegionFileWithoutPasswords } from '../../region/file/file-without-passwords.ts';
import { listHaClusterVariables } from './ha-cluster-variables.ts';
import { formatVariables } from './variables-file.ts';

/**
 * Returns the exit code. 0: printed; 1: a node does not answer or has no PostgreSQL; 2: the region file is invalid, or
 * uses sbd, which cannot be exported.
 */
export async function exportCommand({ file }: { readonly file: string }, output: Output): Promise<0 | 1 | 2> {
  const read = readRegionFileWithoutPasswords(file, output);
  if (read === undefined) return 2;
  const sbdKey = (['sbd', 'watchdog'] as const).find((key) => read.spec.fencing[key] !== undefined);
  if (sbdKey !== undefined) {
    output.err(
      `cfha: ${file}: fencing.${sbdKey} cannot be exported, and the Ansible role would switch sbd off: use cfha bootstrap\n`,
    );
    return 2;
  }
  const hosts = connectHosts(read.spec, dirname(resolve(file)), 'impatient');
  const [surveys, settled] = await Promise.all([surveyNodes(read.spec, hosts), settleMissingKeys(read, hosts)]).finally(
    hosts.close,
  );
  if ('problems' in settled) {
    createPrinter({ ...output, json: false }).problems(file, settled.problems);
    return 2;
  }
  const { spec } = settled.file;
  const lost = Object.entries(surveys).flatMap(([host, survey]) => listConnectionFindings(host, survey));
  const installed = findLayoutAndDialect(spec, selectUsableHosts(surveys));
  const problems = [...lost, ...(lost.length === 0 && 'code' in installed ? [installed] : [])];
  if (problems.length > 0 || 'code' in installed) {
    createPrinter({ ...output, json: false }).messages(`${file}: nothing was exported`, problems);
    return 1;
  }
  output.out(formatVariables(listHaClusterVariables({ spec, ...installed }), spec.region));
  return 0;
}

/**
 * Returns an error message if the node is unreachable, or commands do not run there as root. The export skips
 * bootstrap's other checks of a node, because they do not affect the variables.
 */
function listConnectionFindings(host: string, survey: SurveyResult): Message[] {
  if ('unreachable' in survey) return [{ code: 'UNREACHABLE', host, because: survey.unreachable }];
  if ('notRoot' in survey) return [{ code: 'NOT_ROOT', host, because: survey.notRoot }];
  return survey.root ? [] : [{ code: 'NOT_ROOT', host, because: 'id -u is not 0' }];
}
