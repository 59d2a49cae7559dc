// The goal that fence agents work with a full system disk. fence_vmware_soap, for example, fails without a temporary directory.
import { withSizeAndHash, type RegionContext } from '../../../context.ts';
import { fenceDirectoryDropInPath } from '../../../inventory/paths.ts';
import { getHostFacts, type Facts } from '../../../look/facts.ts';
import type { Goal } from '../../goal.ts';
import { isFileUpToDate, listNodeNames, writeFileCommand } from '../nodes.ts';
import { formatUnit } from '../../../../lib/host/system-files/unit-text.ts';

// PostgreSQL inherits Pacemaker's environment, so TMPDIR would also move the files of its archive_command. TEMP is read by Python, which
// falls back to /tmp if it cannot write there.
const content = formatUnit({
  comment: 'Written by cfha: fence agents keep their temporary files in memory.',
  Service: { RuntimeDirectory: 'cfha-fence-agents', Environment: 'TEMP=/run/cfha-fence-agents' },
});

export function buildFenceDirectoryGoal(context: RegionContext): Goal {
  const description = 'the temporary directory of fence agents';
  const file = withSizeAndHash({ path: fenceDirectoryDropInPath, mode: '0644', owner: 'root', content, description });
  const listLacking = (facts: Facts): readonly string[] =>
    listNodeNames(context).filter((name) => !isFileUpToDate(file, getHostFacts(facts, name)));
  return {
    id: 'cluster/fence-directory',
    title: 'fence agents need no room in /tmp, from the next start of Pacemaker on',
    lacks: (facts) => listLacking(facts).map((name) => `${name}: ${file.path} is missing or differs`),
    commands: (facts) =>
      listLacking(facts).flatMap((on) => [
        writeFileCommand(on, file),
        { on, summary: 'reload systemd', run: ['systemctl', 'daemon-reload'] as const },
      ]),
  };
}
