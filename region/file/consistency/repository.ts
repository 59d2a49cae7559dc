// Checks that a repository has one location, and that no other key decides where WAL and backups go.
import { findValueAt, formatKeyPath, type Problem } from '../../../lib/config-file/yaml-file.ts';
import { repositoryKeyPaths, type KeyPath } from '../secret-paths.ts';
import { reservedStanza } from '../schema/repository.ts';

const replacedKeys = ['postgres.archive', 'agent.parameters.restore_command', 'postgres.parameters.restore_command'];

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
