// Adds the settings that the files of a physical copy lack: from the source server's own list, or else from the data.
import { exists } from '../../../lib/host/files/disk.ts';
import { findTarget, listMatching } from '../../../lib/host/files/tree.ts';
import { walSizeDefaults } from '../../../lib/postgres/second-server/settings.ts';
import { runProgram, tryProgram } from '../copy/programs.ts';
import type { Remark } from '../copy/remarks.ts';
import { formatLine, locateMain, parseLine, readLines, type Configuration } from './settings-files.ts';
import type { CarryRequest } from './settings.ts';

/** A file with the settings of the source server. U+001E separates its rows, and U+001F the name from the value. */
export const sourceSettingsName = 'cfha-source-settings';

export type Carrying = Readonly<{ configuration: Configuration; request: CarryRequest; remarks: Remark[] }>;

type Setting = readonly [name: string, value: string];

/** Returns a setting as PostgreSQL prints it if it has only these; undefined if it refuses them. */
export async function showSetting(
  { configuration, request }: Carrying,
  name: string,
  given: readonly Setting[],
): Promise<string | undefined> {
  const options = ['--config-file=/dev/null', ...given.flatMap((setting) => ['-c', setting.join('=')])];
  const { code, stdout } = await tryProgram([
    `${request.bindir}/postgres`,
    '-C',
    name,
    '-D',
    configuration.data,
    ...options,
  ]);
  return code === 0 ? stdout.replace(/\n+$/, '') : undefined;
}

/** Like `Array.filter`, for a test that starts a program. */
export async function selectSettings(
  settings: readonly Setting[],
  isWanted: (setting: Setting) => Promise<boolean>,
): Promise<readonly Setting[]> {
  const [waiting, wanted] = [settings.values(), new Set<Setting>()];
  const work = async (): Promise<void> => {
    for (const setting of waiting) if (await isWanted(setting)) wanted.add(setting);
  };
  await Promise.all([work(), work(), work(), work()]);
  return settings.filter((setting) => wanted.has(setting));
}

export const sortByName = (settings: Iterable<Setting>): readonly Setting[] =>
  [...settings].toSorted(([one], [other]) => (one < other ? -1 : 1));

function add({ configuration, remarks }: Carrying, settings: readonly Setting[]): void {
  const { effective, files } = configuration;
  const main = locateMain(configuration);
  for (const [name, value] of settings) {
    const line = formatLine(name, value);
    if (parseLine(line).name === name) {
      effective.set(name, value);
      files.set(main, [...(files.get(main) ?? []), line]);
    } else remarks.push({ kind: 'lost server setting', name });
  }
}

const isComplete = ({ source, lost }: Configuration): boolean => source !== undefined && lost.length === 0;

/** The server computes these settings while they are -1 or 0. */
export const automaticNames = /_buffers$|^io_max_concurrency$/;

const isAutomatic = (name: string, value = ''): boolean => ['-1', '0'].includes(value) && automaticNames.test(name);

async function differsFromFiles(carrying: Carrying, [name, value]: Setting): Promise<boolean> {
  const { configuration } = carrying;
  const configured = configuration.effective.get(name);
  if (name.includes('.')) return configured === undefined && !isComplete(configuration);
  const present = await showSetting(carrying, name, configured === undefined ? [] : [[name, configured]]);
  if (present === value || (isComplete(configuration) && isAutomatic(name, present))) return false;
  return present === undefined || present !== (await showSetting(carrying, name, [[name, value]]));
}

/** The server has the values that differ from the copied files: those of other files, and of the command line. */
async function addFromServer(carrying: Carrying, file: string): Promise<void> {
  const { configuration, request, remarks } = carrying;
  const rows = readLines(file)
    .join('\n')
    .split('\x1e')
    .map((row) => row.split('\x1f'));
  const shown = new Map(
    rows.flatMap(([name = '', value]) => (value === undefined ? [] : [[name.toLowerCase(), value] as const])),
  );
  const described = await runProgram([`${request.bindir}/postgres`, '--describe-config']);
  const known = new Set(described.split('\n').map((line) => line.replace(/\t.*/s, '').toLowerCase()));
  const candidates = sortByName(shown)
    .filter(([name]) => (known.has(name) || name.includes('.')) && !request.paths.includes(name))
    .filter(
      ([name, value]) => value !== '(disabled)' && (!name.startsWith('tcp_') || configuration.effective.has(name)),
    );
  add(carrying, await selectSettings(candidates, (setting) => differsFromFiles(carrying, setting)));
  if (!isComplete(configuration) && !shown.has('shared_preload_libraries'))
    remarks.push({ kind: 'lost hidden settings', name: request.role });
}

/** replorigin_checkpoint has 16 bytes for each origin of a subscription. */
function deriveSlotLimits({ data, version }: Configuration): readonly Setting[] {
  const origins = Math.floor((findTarget(`${data}/pg_logical/replorigin_checkpoint`)?.size ?? 0) / 16);
  const needed = Math.max(listMatching(`${data}/pg_replslot`, /^[^.]/).length, origins);
  const names = ['max_replication_slots', ...(version >= 18 ? ['max_active_replication_origins'] : [])];
  return needed === 0 ? [] : names.map((name) => [name, String(needed + 10)]);
}

/** If a file is lost, the limits come from pg_control and from the data. */
function addFromData(carrying: Carrying, control: string): void {
  const { configuration, request, remarks } = carrying;
  const { source, lost, effective } = configuration;
  for (const name of lost) remarks.push({ kind: 'lost include', name });
  if (source === undefined) remarks.push({ kind: 'lost settings file', name: 'postgresql.conf' });
  else if (lost.length === 0 || !request.isTar) return;
  const ofControl = [...control.matchAll(/^(\w+) setting: +(\w+)$/gm)].map(([, label = '', value = '']): Setting => [
    label.replace('xact', 'transaction'),
    value,
  ]);
  const isEnough = ([name, value]: Setting): boolean => Number(effective.get(name)) >= Number(value);
  const slots = deriveSlotLimits(configuration).filter((limit) => source === undefined || !isEnough(limit));
  add(carrying, [...ofControl, ...slots]);
}

export async function completeSettings(carrying: Carrying): Promise<void> {
  const { data, effective } = carrying.configuration;
  const control = await runProgram([`${carrying.request.bindir}/pg_controldata`, '-D', data]);
  if (exists(`${data}/${sourceSettingsName}`)) await addFromServer(carrying, `${data}/${sourceSettingsName}`);
  else addFromData(carrying, control);
  const twoSegmentsMb = Number(/^Bytes per WAL segment: +(\d+)$/m.exec(control)?.[1]) / 2 ** 19;
  const tooSmall = Object.entries(walSizeDefaults).filter(
    ([name, size]) => !effective.has(name) && size < twoSegmentsMb,
  );
  add(carrying, sortByName(tooSmall.map(([name]) => [name, `${twoSegmentsMb}MB`])));
}
