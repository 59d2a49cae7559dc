// Reads the settings of a server that cannot be asked: from a data directory, a tar file or a backup.
import { basename, dirname, join } from 'node:path';
import * as z from 'zod';
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import { parseJson } from '../../../lib/json.ts';
import { findLastCheckpoint } from '../../../lib/postgres/data/controldata.ts';
import { parseServerOptions, readConfigFiles, type Settings } from '../../../lib/postgres/settings/config-files.ts';
import type { Lsn } from '../../../lib/postgres/wal/lsn.ts';
import { recordOf } from '../../../lib/record-schema.ts';
import { chosenSettingsHeading, parseValues } from '../server-settings.ts';
import type { StateFiles } from '../../../lib/postgres/data/state-files.ts';
import type { ServerUse, ReplicationSlot } from './server-use.ts';
import { mainConfigSetting } from '../../../lib/postgres/settings/main-config.ts';
import { isAgentFile, selectValues, type Definitions, type FormerServer, type Values } from './former-server.ts';
import { listDefaults } from './server-reader.ts';

export type StoredData = {
  readonly files: StateFiles;
  /** The output of pg_controldata; empty if the source has no pg_control. */
  readonly control: string;
  readonly definitions: Definitions;
  readonly isBackup: boolean;
};

const toValues = (settings: Settings): Values =>
  new Map(Object.entries(settings).map(([name, { value }]) => [name, value]));
const readText = (files: StateFiles, name: string): string => files.get(name)?.toString() ?? '';

/** Stands for the data directory, whose path at the source is unknown. */
const top = '/cfha-source';

function readConfiguration(files: StateFiles): { readonly values: Values; readonly isComplete: boolean } {
  const texts = new Map([...files].map(([name, content]) => [join(top, name), content.toString()]));
  const wanted: string[] = [];
  const settings = readConfigFiles(join(top, 'postgresql.conf'), top, {
    read: (file) => {
      wanted.push(file);
      return { text: texts.get(file) ?? '' };
    },
    list: (directory) => {
      wanted.push(directory);
      return [...texts.keys()].filter((path) => dirname(path) === join(directory, '.')).map((path) => basename(path));
    },
  });
  const hasIncludes = wanted.every((path) => path.startsWith(top) || isAgentFile(path));
  return { values: toValues(settings), isComplete: hasIncludes && readText(files, 'postgresql.conf') !== '' };
}

/** A last start without TCP was one for maintenance, such as that of an interrupted bootstrap. */
function readStartOptions(files: StateFiles): Values {
  const options = toValues(parseServerOptions(readText(files, 'postmaster.opts'), 'postmaster.opts'));
  return options.get('listen_addresses') === ''
    ? new Map()
    : selectValues(options, (name) => name !== mainConfigSetting);
}

/** Returns the settings that `cfha backup take` has recorded, wherever their files were. */
function readRecord(files: StateFiles): Values {
  const record = z.object({ settings: recordOf(z.string()) }).safeParse(parseJson(readText(files, 'server.json')));
  return new Map(Object.entries(record.data?.settings ?? {}));
}

/** Of its former cfha.conf, a backup hands on only `postgres.settings` (restore/former-settings.ts). */
function selectBackupValues(files: StateFiles): Values {
  const former = readText(files, 'cfha.conf');
  const own = parseValues(former);
  const chosen = former.split(chosenSettingsHeading)[1] ?? '';
  const { values } = readConfiguration(new Map([...files, ['cfha.conf', Buffer.from(chosen)]]));
  return new Map([...values, ...selectValues(readRecord(files), (name, value) => own.get(name) !== value)]);
}

function parseControlSettings(control: string): Values {
  const lines = [...control.matchAll(/^(\w+) setting: +(\w+)$/gm)];
  return new Map(lines.map(([, label = '', value = '']) => [label.replace('xact', 'transaction'), value]));
}

/** Returns the limits that settings-program.ts derives from data whose configuration is lost. */
function deriveSlotLimits({ slots, origins }: ServerUse, definitions: Definitions, configured: Values): Values {
  const needed = Math.max(slots.length, origins.length);
  const names = ['max_replication_slots', 'max_active_replication_origins'].filter(
    (name) => needed > 0 && definitions.has(name),
  );
  return new Map(names.map((name) => [name, String(Math.max(needed + 10, Number(configured.get(name)) || 0))]));
}

export function parseStoredServer({ files, control, definitions, isBackup }: StoredData): FormerServer {
  const read = readConfiguration(files);
  const recorded = readRecord(files);
  const isComplete = read.isComplete || recorded.size > 0;
  const use = parseStoredUse(files, findLastCheckpoint({ code: 0, stdout: control, stderr: '' }));
  const [defaults, ofControl] = isComplete ? [listDefaults(definitions), []] : [[], parseControlSettings(control)];
  const derived = isComplete ? [] : [...ofControl, ...deriveSlotLimits(use, definitions, read.values)];
  return {
    definitions,
    inForce: new Map([...defaults, ...read.values, ...recorded, ...ofControl, ...readStartOptions(files)]),
    isComplete,
    configured: isBackup ? selectBackupValues(files) : new Map([...read.values, ...derived]),
    altered: [...parseValues(readText(files, 'postgresql.auto.conf')).keys()],
    isConfigOutside: false,
    use: { ...use, segmentBytes: Number(/^Bytes per WAL segment: +(\d+)$/m.exec(control)?.[1]) || null },
  };
}

/**
 * Offsets in ReplicationSlotOnDisk of PostgreSQL's slot.c. A persistency of 0 means that the slot survives a restart.
 */
const slotOffsets = { database: 80, persistency: 84, restart: 96, end: 104 } as const;

function parseSlot(path: string, state: Buffer, checkpoint: Lsn | undefined): ReplicationSlot[] {
  const [, name] = /^pg_replslot\/(.*)\/state$/.exec(path) ?? [];
  if (name === undefined || state.length < slotOffsets.end || state.readUInt32LE(slotOffsets.persistency) !== 0)
    return [];
  const restart = state.readBigUInt64LE(slotOffsets.restart);
  const retainedBytes = restart === 0n || checkpoint === undefined ? null : Number(checkpoint - restart);
  return [
    { name: cleanLine(name), logical: state.readUInt32LE(slotOffsets.database) !== 0, inUse: false, retainedBytes },
  ];
}

/**
 * replorigin_checkpoint has a magic number, 16 bytes for each origin, and a checksum. The names are only in the
 * catalog.
 */
function parseOrigins(file: Buffer = Buffer.alloc(0)): readonly string[] {
  return Array.from({ length: Math.floor(file.length / 16) }, (_, n) => `number ${file.readUInt16LE(4 + 16 * n)}`);
}

/** Reads from the files of a stopped server what it uses of its limits. */
function parseStoredUse(files: StateFiles, checkpoint: Lsn | undefined): ServerUse {
  return {
    slots: [...files].flatMap(([path, state]) => parseSlot(path, state, checkpoint)),
    receivers: [],
    origins: parseOrigins(files.get('pg_logical/replorigin_checkpoint')),
    prepared: [...files.keys()].filter((path) => path.startsWith('pg_twophase/')).length,
  };
}
