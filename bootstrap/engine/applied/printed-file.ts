// The applied region file as `cfha applied` prints it, with what a colleague needs beside it.
import type { ChangeEntry } from '../../../lib/changes/entry.ts';
import { formatWorkTime } from '../../../lib/changes/work.ts';
import { findValueAt, formatKeyPath } from '../../../lib/config-file/yaml-file.ts';
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import {
  listEntryPaths,
  listPasswordKeyPaths,
  repositoryKeyPaths,
  type KeyPath,
} from '../../../region/file/secret-paths.ts';
import { parseContent } from './file-differences.ts';
import { findPlaceholders } from '../../../region/file/public-file.ts';

/** A file with this line has seen the change. */
export const formatOriginLine = ({ id }: ChangeEntry): string => `# cfha change ${id}`;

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
