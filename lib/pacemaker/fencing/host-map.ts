// Parses and formats `pcmk_host_map`, by which a fence device identifies the nodes: db1:vm1;db2:vm2. Pacemaker has had
// three syntaxes (build_port_aliases in daemons/fenced/fenced_commands.c).
// Before 2.1.2, a machine's name cannot have a blank, a semicolon, a colon or an equals sign.
// From 2.1.2 to 3.0.1, a backslash escapes these characters, and cannot itself be part of a name.
// Since 3.0.2, there are no escapes, and a name may have colons and equals signs.
import { isEarlierVersion } from '../dialect.ts';

type Syntax = {
  /** Matches each entry of a map. */
  readonly entry: RegExp;
  /** Captures the node and the machine of an entry. */
  readonly pair: RegExp;
  readonly hasEscapes: boolean;
};

const withoutEscapes: Syntax = { entry: /[^; \t]+/g, pair: /([^:=]+)[:=]+([^:=]*)$/, hasEscapes: false };
const withEscapes: Syntax = {
  entry: /(?:\\.|[^; \t])+/gs,
  pair: /^[:=]*(?:((?:\\.|[^:=\\])+)[:=]+)+((?:\\.|[^:=\\])*)$/s,
  hasEscapes: true,
};
const splitOnce: Syntax = { ...withoutEscapes, pair: /^([^:=]+)[:=](.+)$/s };

function selectSyntax(pacemaker = '2.1.2'): Syntax {
  if (isEarlierVersion(pacemaker, [2, 1, 2])) return withoutEscapes;
  return isEarlierVersion(pacemaker, [3, 0, 2]) ? withEscapes : splitOnce;
}

/** Returns the map for this version of Pacemaker. Each machine's name must pass `fitsHostMap`. */
export function formatHostMap(machines: Readonly<Record<string, string>>, pacemaker?: string): string {
  const { hasEscapes } = selectSyntax(pacemaker);
  return Object.entries(machines)
    .map(([node, machine]) => `${node}:${hasEscapes ? machine.replaceAll(/[; \t:=]/g, '\\$&') : machine}`)
    .join(';');
}

/** Returns each node's machine as this version of Pacemaker reads it, by the node's name in lower case. */
export function parseHostMap(text: string, pacemaker?: string): ReadonlyMap<string, string> {
  const { entry, pair, hasEscapes } = selectSyntax(pacemaker);
  const machines = new Map<string, string>();
  for (const [one] of text.matchAll(entry)) {
    const [, node, machine = ''] = pair.exec(one) ?? [];
    if (node !== undefined) machines.set(node.toLowerCase(), hasEscapes ? machine.replaceAll('\\', '') : machine);
  }
  return machines;
}

/** True if this version of Pacemaker can read a machine's name from a map. */
export function fitsHostMap(machine: string, pacemaker?: string): boolean {
  return parseHostMap(formatHostMap({ node: machine }, pacemaker), pacemaker).get('node') === machine;
}
