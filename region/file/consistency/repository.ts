// Checks the keys that name where backups go, and from where a region is restored.
import { findValueAt, formatKeyPath, type Problem } from '../../../lib/config-file/yaml-file.ts';
import { externalTools } from '../../../lib/jobs/external-tools.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { repositoryKeyPaths, type KeyPath } from '../secret-paths.ts';
import { reservedStanza } from '../schema/repository.ts';
import { toMapping, toText, type UntypedMapping } from './untyped-values.ts';

const replacedKeys = ['postgres.archive', 'agent.parameters.restore_command', 'postgres.parameters.restore_command'];

/** Checks that a repository has one location, and that no other key decides where WAL and backups go. */
export function findRepositoryProblems(file: unknown): Problem[] {
  const has = (path: KeyPath): boolean => findValueAt(file, path) !== undefined;
  const locations = Object.values(repositoryKeyPaths)
    .filter(has)
    .flatMap((path) => {
      const given = ['directory', 'mount', 's3'].filter((name) => has([...path, name])).join(' and ');
      if (['directory', 'directory and mount', 's3'].includes(given)) return [];
      return {
        path: formatKeyPath(path),
        given: given || 'no location',
        expected: 's3; or directory, with or without mount',
      };
    });
  const replaced = replacedKeys.filter((path) => has(repositoryKeyPaths.own) && has(path.split('.')));
  return [
    ...locations,
    ...Object.values(repositoryKeyPaths)
      .map((path) => [...path, 'stanza'])
      .filter((path) => findValueAt(file, path) === reservedStanza)
      .map((path) => ({
        path: formatKeyPath(path),
        given: reservedStanza,
        expected: 'another name, because pgBackRest reserves this one',
      })),
    ...replaced.map((path) => ({
      path,
      given: 'a value',
      expected: 'nothing, because backup.repository stores the WAL',
    })),
  ];
}

const path = 'postgres.source.backup';

/** Checks that `postgres.source.backup` names one place with backups, and one target. */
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
