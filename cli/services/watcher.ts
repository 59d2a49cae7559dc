// The bundle of cfha-watcher.service and cfha-measure.service.
import { standardOutput } from '../../lib/host/terminal.ts';
import { isValidStorageLimit, selectDefaultStorageLimit } from '../../meta/watcher.ts';
import { runMeasurements } from '../../watcher/service.ts';
import { runWatcher } from '../../watcher/command.ts';
import { watcherOptions } from '../options/watcher.ts';
import { flag, parseWholeNumber, readServiceOptions, type StartService } from './call.ts';

export const startService: StartService = (args) => {
  const given = readServiceOptions(args, { ...watcherOptions, 'measure-only': flag });
  if (given === undefined) return undefined;
  const { resource, 'report-only': reportOnly = false, 'power-on': powerOn = false, 'storage-limit': limit } = given;
  const storageLimit = limit === undefined ? selectDefaultStorageLimit(reportOnly) : parseWholeNumber(limit);
  if (!isValidStorageLimit(storageLimit)) return undefined;
  const keepConnections = given['keep-connections'] === true;
  return given['measure-only'] === true
    ? runMeasurements(resource, standardOutput)
    : runWatcher(
        { resource, reportOnly, powerOn, keepConnections, storageLimit, warmStandby: given['warm-standby'] },
        standardOutput,
      );
};
