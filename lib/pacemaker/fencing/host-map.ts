// Parses and formats `pcmk_host_map`, by which a fence device identifies the nodes: db1:vm1;db2:vm2. One node may have several plugs:
// db1:1,2.
// https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Explained/html/fencing.html

export function formatHostMap(machines: Readonly<Record<string, string>>): string {
  return Object.entries(machines)
    .map(([node, machine]) => `${node}:${machine}`)
    .join(';');
}

/** Returns the fence device's name for each node. Like Pacemaker, the function accepts spaces between pairs, and `=` instead of `:`. */
export function parseHostMap(text: string): ReadonlyMap<string, string> {
  const pairs = text.split(/[;\s]+/).filter((pair) => pair !== '');
  return new Map(pairs.map((pair) => [pair.replace(/[:=].*/, ''), pair.replace(/^[^:=]*[:=]?/, '')]));
}
