// cfha applied: prints the last region file in the record of this node.
import { readChanges } from '../../../lib/changes/store.ts';
import { getRealUid } from '../../../lib/host/identity.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { localExec } from '../../../lib/host/processes/spawn.ts';
import { runReportingErrors, type Output } from '../../../lib/host/terminal.ts';
import { formatAppliedFile } from './printed-file.ts';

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
