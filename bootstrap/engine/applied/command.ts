// cfha applied: prints the last region file in the record of this node.
import type { ChangeEntry } from '../../../lib/changes/entry.ts';
import { readChanges } from '../../../lib/changes/store.ts';
import { formatWorkTime } from '../../../lib/changes/work.ts';
import { findValueAt, formatKeyPath } from '../../../lib/config-file/yaml-file.ts';
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import { getRealUid } from '../../../lib/host/identity.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { localExec } from '../../../lib/host/processes/spawn.ts';
import { runReportingErrors, type Output } from '../../../lib/host/terminal.ts';
import { findPlaceholders } from '../../../region/file/public-file.ts';
import {
  listPasswordKeyPaths,
  listEntryPaths,
  repositoryKeyPaths,
  type KeyPath,
} from '../../../region/file/secret-paths.ts';
import { parseContent } from './file-differences.ts';
import { formatOriginLine } from './undone.ts';

export function appliedCommand(output: Output): Promise<number> {
  return runReportingErrors(output, async () => {
    if (getRealUid() !== 0) throw new OperationalError('run cfha applied as root on a node, or give it a region file');
    const { entries, missing } = await readChanges({ names: ['this node'], run: (_, command) => localExec(command) });
    if (missing[0] !== undefined)
      throw new OperationalError(`the record of changes cannot be read: ${missing[0].problem}`);
    const last = entries.findLast(({ regionFile }) => regionFile !== undefined);
    if (last === undefined)
      throw new OperationalError(
        'this host has recorded no region file. The nodes get one with the next cfha apply, even if it changes nothing',
      );
    output.out(formatAppliedFile(last));
    return 0;
  });
}

/** Returns the applied region file, with what a colleague needs beside it. */
export function formatAppliedFile(entry: ChangeEntry): string {
  const { by, outcome, regionFile = '' } = entry;
  const comments = [
    `Applied by ${by} at ${formatWorkTime(entry.beganMs)}.`,
    ...(outcome === 'done' ? [] : ['That run has not finished, so the region may have only a part of this file.']),
    'Adapt the key ssh to your own login. For cfha apply, you also need:',
    ...listNeeds(parseContent(regionFile)).map((need) => `- ${need}`),
  ];
  return [formatOriginLine(entry), ...comments.map((line) => `# ${cleanLine(line)}`), regionFile].join('\n');
}

function listNeeds(content: unknown): readonly string[] {
  const find = (...path: KeyPath): readonly string[] =>
    [findValueAt(content, path)].filter((one) => typeof one === 'string');
  const secrets = listPasswordKeyPaths(content);
  const files = [
    ...secrets.flatMap((path) => find(...path, 'file')),
    ...listEntryPaths(content, ['nodes']).flatMap((node) =>
      ['ca', 'cert', 'key'].flatMap((key) => find(...node, 'tls', key)),
    ),
    ...find(...repositoryKeyPaths.own, 's3', 'ca'),
    ...find('feed', 'file'),
  ];
  const fetched = secrets.filter(
    (path) => findValueAt(content, path) !== undefined && find(...path, 'file').length === 0,
  );
  return [
    ...[...new Set(files)].map((file) => `the file ${file}`),
    ...fetched.map((path) => `the secret of ${formatKeyPath(path)}`),
    ...find('tls', 'issue').map(() => `the folder ${find('region').join()}-tls, with the CA`),
    ...findPlaceholders(content).map(({ path }) => `the value of ${path}, which may contain a secret`),
  ];
}
