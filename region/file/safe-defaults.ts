// The keys whose default is safer than what a running region may have. A new region gets that default. A running region
// keeps its own value, because a missing key must not change it. Pure.
import { findValueAt } from '../../lib/config-file/yaml-file.ts';
import type { Values } from '../../lib/pacemaker/cib/element.ts';
import { listNodeCertificates } from './consistency/tls.ts';
import { toMapping } from './consistency/untyped-values.ts';

/** What a running region has today. */
export type RunningRegion = Readonly<{
  /** The parameters of the PostgreSQL resource. */
  parameters: Values;
  takesBackups: boolean;
}>;

/** A key with its value, as a file would have it. */
export type KeyValue = Readonly<{ path: readonly string[]; value: unknown }>;

/** `file` has the values of the earlier rows already. A function returns undefined if the key does not apply. */
type SafeDefault = Readonly<{
  path: readonly string[];
  forNewRegion: (file: unknown) => unknown;
  today: (running: RunningRegion, file: unknown) => unknown;
  /** What the missing key means in a file that release 1.3.0 has recorded on the nodes. */
  inRecord?: unknown;
}>;

const modePath = ['postgres', 'replication', 'mode'] as const;
const issuedCertificates = { issue: 'internal' };

const hasOwnCertificates = (file: unknown): boolean =>
  listNodeCertificates(toMapping(file)).some((one) => one !== undefined);

/** Whether standbys verify the primary against the CA that cfha has installed. */
export const trustsCfhaCa = (parameters: Values): boolean =>
  parameters['primary_conninfo_opt']?.includes('/.cfha/ca.pem') === true;

const safeDefaults: readonly SafeDefault[] = [
  {
    path: modePath,
    forNewRegion: () => 'sync',
    today: ({ parameters }) => (parameters['rep_mode'] === 'sync' ? 'sync' : 'async'),
    inRecord: 'async',
  },
  {
    path: ['tls'],
    forNewRegion: (file) => (hasOwnCertificates(file) ? undefined : issuedCertificates),
    today: ({ parameters }, file) => {
      if (hasOwnCertificates(file)) return undefined;
      return trustsCfhaCa(parameters) ? issuedCertificates : 'none';
    },
  },
  {
    // cfha cannot know a place for backups, so the key has no default.
    path: ['backup'],
    forNewRegion: () => undefined,
    today: ({ takesBackups }) => (takesBackups ? undefined : 'none'),
  },
];

export type CompletedFile = Readonly<{
  content: unknown;
  /** The added values that differ from those of a new region. */
  kept: readonly KeyValue[];
}>;

/** Adds the missing keys to the content of a region file. `running` is undefined for a new region. */
export function addMissingKeys(file: unknown, running: RunningRegion | undefined): CompletedFile {
  let content = file;
  const kept: KeyValue[] = [];
  for (const { path, forNewRegion, today } of safeDefaults) {
    if (findValueAt(content, path) !== undefined) continue;
    const usual = forNewRegion(content);
    const value = running === undefined ? usual : today(running, content);
    if (value === undefined) continue;
    if (JSON.stringify(value) !== JSON.stringify(usual)) kept.push({ path, value });
    content = setValue(content, { path, value });
  }
  return { content, kept };
}

/** Returns a recorded file with the values that its missing keys stood for. Later releases record every such key. */
export function completeRecordedFile(file: unknown): unknown {
  let content = file;
  for (const { path, inRecord } of safeDefaults) {
    if (inRecord !== undefined && findValueAt(content, path) === undefined)
      content = setValue(content, { path, value: inRecord });
  }
  return content;
}

/** Returns a copy with the value, and with the mappings that lead to it. */
function setValue(file: unknown, { path: [name, ...rest], value }: KeyValue): unknown {
  if (name === undefined) return value;
  return { ...toMapping(file), [name]: setValue(findValueAt(file, [name]), { path: rest, value }) };
}

/** Returns the line to add and its place, such as `"mode: async" under postgres.replication`. */
export function formatKeyLine({ path, value }: KeyValue): string {
  const line = `"${String(path.at(-1))}: ${typeof value === 'string' ? value : JSON.stringify(value)}"`;
  return path.length === 1 ? `${line} at the top level` : `${line} under ${path.slice(0, -1).join('.')}`;
}
