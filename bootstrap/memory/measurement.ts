// The part of a host's survey that `postgres.memory: auto` needs.
import { quoted } from '../../lib/host/processes/shell.ts';
import { listPackagings } from '../../lib/postgres/packagings.ts';
import { megabyte } from '../../lib/units/size.ts';
import { serviceUser } from '../files/data-directory.ts';
import type { ScriptOutput } from '../../lib/host/processes/script-output.ts';
import type { RegionSpec } from '../../region/file/schema.ts';
import { memoryRecordPrefix } from './settings.ts';

export type MemoryFacts = {
  /** The megabytes that a server under Pacemaker can use. */
  readonly usable: number;
  /** The megabytes from which the present cfha.conf of each data directory is derived. */
  readonly records: readonly { readonly data: string; readonly size: number }[];
};

// PostgreSQL runs in Pacemaker's control group. In a container, the topmost group has the container's limit. systemd
// also knows the limits of a unit that does not run yet.
const limitsScript = `{
  awk '$1 == "MemTotal:" { printf "%.0f\\n", $2 * 1024 }' /proc/meminfo
  for slice in . system.slice system.slice/pacemaker.service; do
    cat "/sys/fs/cgroup/$slice/memory.max" "/sys/fs/cgroup/$slice/memory.high" "/sys/fs/cgroup/memory/$slice/memory.limit_in_bytes"
  done
  systemctl show --value -p MemoryMax -p MemoryHigh -p MemoryLimit -p EffectiveMemoryMax pacemaker.service
} 2>/dev/null | sed -n 's/^[1-9][0-9]*$/memory &/p'
`;

/**
 * Returns shell code that needs `ownerShellFunctions`. The data directory is not known before the survey, so each usual
 * one is read.
 */
export function formatMemoryScript({ postgres: { memory, data } }: RegionSpec): string {
  if (memory !== 'auto') return '';
  const places = data === undefined ? listPackagings('[1-9][0-9]').map((one) => one.data) : [quoted(data)];
  return `${limitsScript}for data in ${places.join(' ')}; do
  size=$(as_user ${serviceUser} timeout 20 head -c 65536 -- "$data/cfha.conf" 2>/dev/null | sed -n 's/^${memoryRecordPrefix}\\([0-9]*\\) MB.*/\\1/p' | head -n 1)
  [ -z "$size" ] || printf '%s\\n' "memory-record $size $data"
done
`;
}

/** Returns undefined if the memory was not measured. */
export function parseMemoryFacts(answer: ScriptOutput): MemoryFacts | undefined {
  const limits = answer.all('memory').map(Number);
  if (limits.length === 0) return undefined;
  const records = answer.all('memory-record').map((line) => {
    const [size, data = ''] = line.split(/ (.*)/);
    return { data, size: Number(size) };
  });
  return { usable: Math.floor(Math.min(...limits) / megabyte), records };
}
