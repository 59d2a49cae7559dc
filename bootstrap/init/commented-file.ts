// Formats a region file for a reader: the given keys, a few remarks, and examples of the keys that are most often
// added.
import { formatYaml } from '../../lib/config-file/yaml/writer.ts';
import { getOwn } from '../../lib/own-property.ts';
import { isMapping } from '../../region/file/consistency/untyped-values.ts';
import { listRegionFileKeys, type RegionFileKey } from '../../region/file/key-list.ts';

type Mapping = Readonly<Record<string, unknown>>;

const maxLineLength = 100;

const remarks: ReadonlyMap<string, string> = new Map([
  ['packages', 'cfha installs what the nodes lack; present: it only checks'],
  ['vip', 'clients connect here'],
  ['tls', 'bootstrap keeps its CA in a folder beside this file'],
  ['fencing', 'switches off a node that does not answer'],
  ['fencing.hosts', 'the names in the fence device'],
  ['fencing.delay', 'seconds; twice the time that a device needs to switch off'],
  ['postgres.memory', 'sizes shared_buffers and work_mem'],
  ['postgres.source', 'the old server; it must admit this user from the nodes'],
  ['postgres.clients', 'the owner may connect from here'],
  ['monitoring', 'status and metrics over HTTP'],
  ['scan', 'each standby is searched for corruption daily'],
]);

/** Shown as comments if the file lacks the key. Each is valid without its `# `. */
const examples: ReadonlyMap<string, string> = new Map([
  ['ssh', '{ user: root, identity: ~/.ssh/id_ed25519 }'],
  ['cluster', '{ failover: safe } # if the nodes can stall for seconds'],
  ['postgres.memory', 'auto'],
  ['postgres.settings', '{ max_connections: 200 }'],
  ['monitoring', '{ allow: [192.0.2.0/24] }'],
  ['backup', '{ repository: { directory: /mnt/backups, key: { file: backup.key } } }'],
  ['accept', '[] # the codes of warnings that you accept'],
]);

/** Returns the text of a region file. `above`: lines for the comment at the top of the file. */
export function formatCommentedFile(file: Mapping, above: readonly string[] = []): string {
  const head = [
    'Region file of cfha bootstrap. docs/reference/region-file.md has all keys; cfha schema prints a JSON Schema.',
    ...above,
  ];
  return [...head.map((line) => `# ${line}`.trimEnd()), '', ...formatMapping(file, '', '')].join('\n') + '\n';
}

function formatMapping(values: Mapping, path: string, indent: string): string[] {
  return listDirectKeys(path).flatMap((key) => {
    const name = key.path.slice(path === '' ? 0 : path.length + 1);
    const given = getOwn(values, name);
    // An empty mapping is treated as a missing value, because YAML would read a key with only comments below it as
    // null. `scan: {}` turns its job on.
    const value = isMapping(given) && Object.keys(given).length === 0 && key.path !== 'scan' ? undefined : given;
    return (value === undefined ? formatMissingKey(name, key) : formatEntry(name, value, key.path)).map(
      (line) => indent + line,
    );
  });
}

function formatMissingKey(name: string, key: RegionFileKey): string[] {
  if (isRequired(key)) return [`${name}: # required`];
  const example = examples.get(key.path);
  return example === undefined ? [] : [`# ${name}: ${example}`];
}

function formatEntry(name: string, value: unknown, path: string): string[] {
  const remark = value === 'none' ? undefined : remarks.get(path);
  const end = remark === undefined ? '' : ` # ${remark}`;
  if (Array.isArray(value) && value.some(isMapping))
    return [`${name}:${end}`, ...value.map((item) => `  - ${formatValue(item)}`)];
  const line = `${name}: ${formatValue(value)}${end}`;
  if (!isMapping(value) || (line.length <= maxLineLength && hasRequiredKeys(value, path))) return [line];
  return [`${name}:${end}`, ...formatBlock(value, path)];
}

/** A mapping such as `postgres.settings` has no declared keys. */
function formatBlock(values: Mapping, path: string): string[] {
  if (listDirectKeys(path).length > 0) return formatMapping(values, path, '  ');
  return formatYaml(values, { lineWidth: 0 })
    .trimEnd()
    .split('\n')
    .map((line) => `  ${line}`);
}

function hasRequiredKeys(values: Mapping, path: string): boolean {
  return listDirectKeys(path)
    .filter(isRequired)
    .every((key) => getOwn(values, key.path.slice(path.length + 1)) !== undefined);
}

function formatValue(value: unknown): string {
  return formatYaml(value, { collectionStyle: 'flow', lineWidth: 0 }).trimEnd();
}

const isRequired = ({ without }: RegionFileKey): boolean => without === 'required';

/**
 * Returns the keys one level below `path`, without the keys of list entries. An empty `path` means the top level of the
 * region file.
 */
function listDirectKeys(path: string): readonly RegionFileKey[] {
  const depth = path === '' ? 1 : path.split('.').length + 1;
  const before = path === '' ? '' : `${path}.`;
  return listRegionFileKeys().filter(
    (key) => key.path.startsWith(before) && key.path.split('.').length === depth && !key.path.includes('[]'),
  );
}
