// The goal that fence agents work with a full system disk. fence_vmware_soap, for example, fails without a temporary
// directory.
import { withSizeAndHash, type RegionContext } from '../context.ts';
import { fenceDirectoryDropInPath } from '../../region/inventory/paths.ts';
import type { Goal } from '../engine/goal.ts';
import { reloadSystemdCommand, requireFiles } from '../hosts/goals.ts';
import { formatUnit } from '../../lib/host/system-files/unit-text.ts';

// PostgreSQL inherits Pacemaker's environment, so TMPDIR would also move the files of its archive_command. TEMP is read
// by Python, which falls back to /tmp if it cannot write there.
const content = formatUnit({
  comment: 'Written by cfha: fence agents keep their temporary files in memory.',
  Service: { RuntimeDirectory: 'cfha-fence-agents', Environment: 'TEMP=/run/cfha-fence-agents' },
});

export function buildFenceDirectoryGoal(context: RegionContext): Goal {
  const description = 'the temporary directory of fence agents';
  const file = withSizeAndHash({ path: fenceDirectoryDropInPath, mode: '0644', owner: 'root', content, description });
  return {
    id: 'cluster/fence-directory',
    title: 'fencing works with a full system disk, from the next start of Pacemaker on',
    ...requireFiles(context, [file], reloadSystemdCommand),
  };
}
