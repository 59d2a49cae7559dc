// Checks that `postgres.source.backup` names one place with backups, and one target.
import { findValueAt, type Problem } from '../../../lib/config-file/yaml-file.ts';
import { externalTools } from '../../../lib/jobs/external-tools.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { toMapping, toText, type UntypedMapping } from './untyped-values.ts';

const path = 'postgres.source.backup';

export function findBackupSourceProblems(top: UntypedMapping): Problem[] {
  const at = (key: string) => findValueAt(top, key.split('.'));
  if (at(path) === undefined) return [];
  const source = toMapping(at(path));
  const listGiven = (...names: readonly string[]) => names.filter((name) => getOwn(source, name) !== undefined);
  const places = listGiven('directory', 'repository', ...externalTools);
  const defaults = [
    'postgres.archive.directory',
    'backup.repository',
    ...externalTools.map((tool) => `backup.${tool}`),
  ];
  const own = toText(at('postgres.archive.directory')) ?? '';
  const checks = [
    [places.length > 1, { path, given: places.join(' and '), expected: 'at most one of them' }],
    [listGiven('to', 'time').length > 1, { path, given: 'to and time', expected: 'at most one of them' }],
    [
      places.length === 0 && defaults.every((key) => at(key) === undefined),
      {
        path,
        given: 'no place with backups',
        expected: `directory, repository, ${externalTools.join(' or ')} here, or one of ${defaults.join(', ')}`,
      },
    ],
    [
      listGiven('mount', 'directory').join() === 'mount',
      { path: `${path}.directory`, given: 'nothing', expected: 'the path of the archive that mount names' },
    ],
    [
      own.startsWith(`${String(source['directory'])}/`),
      {
        path: 'postgres.archive.directory',
        given: `"${own}"`,
        expected: `a directory outside ${path}.directory, which is only read`,
      },
    ],
  ] as const;
  return checks.flatMap(([holds, problem]) => (holds ? problem : []));
}
