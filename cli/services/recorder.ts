// The bundle of cfha-status.service.
import { standardOutput } from '../../lib/host/terminal.ts';
import { recordStatusCommand } from '../../status/history/recorder/command.ts';
import { flag, readServiceOptions, type StartService } from './call.ts';

export const startService: StartService = (args) =>
  readServiceOptions(args, { record: flag })?.record === true
    ? recordStatusCommand(undefined, standardOutput)
    : undefined;
