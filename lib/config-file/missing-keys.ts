// Fills in the keys whose default is safer than what a running system may have. A new system gets that default. A
// running one keeps its own value, because a missing key must not change it. Pure.
import { findValueAt } from './yaml-file.ts';

/** A key with its value, as a file would have it. */
export type KeyValue = Readonly<{ path: readonly string[]; value: unknown }>;

/** `file` has the values of the earlier rows already. A function returns undefined if the key does not apply. */
export type SafeDefault<Running> = Readonly<{
  path: readonly string[];
  forNew: (file: unknown) => unknown;
  today: (running: Running, file: unknown) => unknown;
}>;

export type CompletedFile = Readonly<{
  content: unknown;
  /** The added values that differ from those of a new system. */
  kept: readonly KeyValue[];
}>;

/** `running` is undefined for a new system. */
export function addSafeDefaults<Running>(
  defaults: readonly SafeDefault<Running>[],
  file: unknown,
  running: Running | undefined,
): CompletedFile {
  let content = file;
  const kept: KeyValue[] = [];
  for (const { path, forNew, today } of defaults) {
    if (findValueAt(content, path) !== undefined) continue;
    const usual = forNew(content);
    const value = running === undefined ? usual : today(running, content);
    if (value === undefined) continue;
    if (JSON.stringify(value) !== JSON.stringify(usual)) kept.push({ path, value });
    content = setValue(content, { path, value });
  }
  return { content, kept };
}

/** Returns a copy with the value, and with the mappings that lead to it. */
export function setValue(file: unknown, { path: [name, ...rest], value }: KeyValue): unknown {
  if (name === undefined) return value;
  return { ...(typeof file === 'object' && file), [name]: setValue(findValueAt(file, [name]), { path: rest, value }) };
}

/** Returns the line to add and its place, such as `"mode: async" under postgres.replication`. */
export function formatKeyLine({ path, value }: KeyValue): string {
  const line = `"${String(path.at(-1))}: ${typeof value === 'string' ? value : JSON.stringify(value)}"`;
  return path.length === 1 ? `${line} at the top level` : `${line} under ${path.slice(0, -1).join('.')}`;
}
