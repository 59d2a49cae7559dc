// Checks that each password of the region file has exactly one source: `file`, `env`, `command` or `prompt`.
import { formatKeyPath, findValueAt, type Problem } from '../../../lib/config-file/yaml-file.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { listPasswordKeyPaths } from '../secret-paths.ts';
import { toMapping, type UntypedMapping } from './untyped-values.ts';

export function findSecretProblems(top: UntypedMapping): Problem[] {
  return listPasswordKeyPaths(top).flatMap((path) => {
    const secret = findValueAt(top, path);
    const ways = ['file', 'env', 'command', 'prompt'].filter((way) => getOwn(toMapping(secret), way) !== undefined);
    // A password that is missing or is not a mapping is skipped here, because the validation against `regionFileSchema`
    // reports it.
    if (typeof secret !== 'object' || secret === null || Array.isArray(secret) || ways.length === 1) return [];
    return [
      {
        path: formatKeyPath(path),
        given: ways.join(' and ') || 'none of them',
        expected: 'one of file, env, command and prompt',
      },
    ];
  });
}
