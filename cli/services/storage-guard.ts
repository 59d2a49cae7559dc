// The bundle of the storage guard, as the watcher starts it.
import { standardOutput } from '../../lib/host/terminal.ts';
import { isValidStorageLimit } from '../../meta/watcher.ts';
import { runStorageGuard } from '../../watcher/storage/guard.ts';
import { flag, parseWholeNumber, readServiceOptions, text, type StartService } from './call.ts';

export const startService: StartService = (args) => {
  const given = readServiceOptions(args, { 'storage-guard': flag, resource: text, 'storage-limit': text });
  const limitSeconds = parseWholeNumber(given?.['storage-limit']);
  if (given?.['storage-guard'] !== true || !isValidStorageLimit(limitSeconds)) return undefined;
  return runStorageGuard({ resource: given.resource, limitSeconds }, standardOutput);
};
