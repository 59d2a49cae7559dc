// Formats a region file with a comment for every key. Keys without a value are commented out.
import { formatYaml } from '../../../lib/config-file/yaml/writer.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { listRegionFileKeys, type RegionFileKey } from '../key-list.ts';

type Mapping = Readonly<Record<string, unknown>>;

/** Returns the text of a region file. `above`: lines for the comment at the top of the file. */
export function formatCommentedFile(file: Mapping, above: readonly string[] = []): string {
  const head = [
    'Region file of cfha bootstrap. docs/region-file.md has all keys; cfha schema prints a JSON Schema.',
    ...above,
  ];
  return [...head.map((line) => `# ${line}`.trimEnd()), '', ...formatMapping(file, '', '')].join('\n') + '\n';
}

function formatMapping(values: Mapping, path: string, indent: string): string[] {
  return listDirectKeys(path).flatMap((key) => {
    const name = key.path.slice(path === '' ? 0 : path.length + 1);
    const given = getOwn(values, name);
    // An empty mapping is treated as a missing value, because YAML would read a key with only comments below it as null.
    const value = isMapping(given) && Object.keys(given).length === 0 ? undefined : given;
    const comment = `${indent}# ${formatComment(key)}`;
    if (value === undefined) return [comment, `${indent}${isRequired(key) ? `${name}: # required` : `# ${name}:`}`];
    const inner = listDirectKeys(key.path);
    // A mapping with several keys gets one line for each key. Any other value, such as { file: … }, stays on one line.
    if (inner.length > 1 && isMapping(value)) {
      return [comment, `${indent}${name}:`, ...formatMapping(value, key.path, `${indent}  `)];
    }
    return [comment, ...formatKeyAndValue(name, value).map((line) => indent + line)];
  });
}

function formatKeyAndValue(name: string, value: unknown): string[] {
  if (Array.isArray(value) && value.some(isMapping))
    return [`${name}:`, ...value.map((item) => `  - ${formatValue(item)}`)];
  return [`${name}: ${formatValue(value)}`];
}

function formatValue(value: unknown): string {
  return formatYaml(value, { collectionStyle: 'flow', lineWidth: 0 }).trimEnd();
}

function formatComment({ is = '', must = '', without }: RegionFileKey): string {
  const left = without === 'required' || without === undefined ? '' : `; if left out: ${without}`;
  const plain = must === 'a mapping' ? '' : `: ${must}`;
  return `${is}${plain}${left}`.replaceAll(/\[([^\]]*)\]\([^)]*\)/g, '$1').replaceAll('`', '');
}

const isRequired = ({ without }: RegionFileKey): boolean => without === 'required';

function isMapping(value: unknown): value is Mapping {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Returns the keys one level below `path`, without the keys of list entries. An empty `path` means the top level of the region file. */
function listDirectKeys(path: string): readonly RegionFileKey[] {
  const depth = path === '' ? 1 : path.split('.').length + 1;
  const before = path === '' ? '' : `${path}.`;
  return listRegionFileKeys().filter(
    (key) => key.path.startsWith(before) && key.path.split('.').length === depth && !key.path.includes('[]'),
  );
}
