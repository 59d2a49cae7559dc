// What to do about storage that hangs. Pure.

export function adviseRepair(node: string): string {
  return `repair the disk or the file server of ${node} (dmesg there may name the cause)`;
}
