// Makes the configuration of a physical copy complete within its data directory, from which the standbys are cloned.
import { accessSync, constants } from 'node:fs';
import { isAbsolute, resolve } from 'node:path';
import { readOrUndefined } from '../../../lib/host/files/bounded-read.ts';
import { exists } from '../../../lib/host/files/disk.ts';
import { findEntry, isLink, removeFile, resolvePath } from '../../../lib/host/files/tree.ts';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { writePrivateFile } from '../copy/programs.ts';
import { remarksSchema, type Remark } from '../copy/remarks.ts';
import {
  completeSettings,
  selectSettings,
  showSetting,
  sortByName,
  sourceSettingsName,
  type Carrying,
} from './settings-completion.ts';
import {
  formatLine,
  isInside,
  loadConfiguration,
  locateAuto,
  locateMain,
  parseLine,
  readLines,
  type Configuration,
} from './settings-files.ts';
import { carryRequestSchema, keptLimits } from './settings.ts';
import { fileSettings } from '../access/old-access.ts';

const isReadable = (path: string): boolean => readOrUndefined(() => (accessSync(path, constants.R_OK), true)) === true;

function hasCertificate({ data, effective }: Configuration): boolean {
  const files = [effective.get('ssl_cert_file') ?? 'server.crt', effective.get('ssl_key_file') ?? 'server.key'];
  return files.every((file) => isReadable(resolve(data, file)));
}

/** Returns the settings that name places of the source's host. */
function listMisplaced(configuration: Configuration): readonly string[] {
  const { isCopy, source, effective } = configuration;
  return [
    ...(hasCertificate(configuration) ? [] : ['ssl']),
    // access/carry.ts names the copies of the files that a login needs.
    ...fileSettings.filter(
      (name) => effective.has(name) && !isReadable(resolve(configuration.data, effective.get(name) ?? '')),
    ),
    ...(isCopy && isAbsolute(effective.get('log_directory') ?? '') ? ['log_directory'] : []),
    ...(source !== undefined && isInside(configuration, source) ? [] : ['cluster_name']),
  ];
}

/** Returns the settings that the region does not get, among them those that PostgreSQL refuses on this node. */
async function listDropped(carrying: Carrying): Promise<readonly string[]> {
  const { configuration, request } = carrying;
  const dropped = [...request.reserved, ...listMisplaced(configuration)];
  const tried = [...configuration.effective].filter(([name]) => !dropped.includes(name) && !name.includes('.'));
  if ((await showSetting(carrying, 'port', tried)) !== undefined) return dropped;
  const refused = await selectSettings(
    tried,
    async (one) => (await showSetting(carrying, one[0], [one])) === undefined,
  );
  return [...dropped, ...refused.map(([name]) => name)];
}

/** `limits`: those of `keptLimits` that the region file does not name. `raised`: those of them above cfha's default. */
type Verdict = Readonly<Record<'dropped' | 'limits' | 'raised', readonly string[]>>;

async function judge(carrying: Carrying): Promise<Verdict> {
  const { chosen, defaults } = carrying.request;
  const limits = keptLimits.filter((name) => !chosen.includes(name));
  const raised = limits.filter((name) => {
    const value = carrying.configuration.effective.get(name) ?? '';
    if (name === 'wal_level') return value === 'logical';
    return /^\d+$/.test(value) && Number(value) > Number(getOwn(defaults, name));
  });
  return { dropped: await listDropped(carrying), limits, raised };
}

function listLostSettings(
  { configuration, request }: Carrying,
  { dropped, limits, raised }: Verdict,
): readonly Remark[] {
  const altered = (configuration.files.get(locateAuto(configuration)) ?? []).map((line) => parseLine(line).name);
  const prevailing = [
    ...raised,
    ...altered.filter((name) => !limits.includes(name) && !request.overridden.includes(name)),
  ];
  const isLost = ([name, value]: readonly [string, string]): boolean => {
    const own = getOwn(request.defaults, name);
    if (own !== undefined && !prevailing.includes(name)) return own !== value;
    return own !== value && dropped.includes(name) && !['', 'off'].includes(value);
  };
  return sortByName(configuration.effective)
    .filter(([name]) => !request.chosen.includes(name) && !request.paths.includes(name))
    .filter(isLost)
    .map(([name]) => ({ kind: 'lost server setting', name }));
}

/** Keeps the first former content beside the file. A link becomes a file. */
function rewrite(path: string, lines: readonly string[]): void {
  const before = exists(path) ? readLines(path) : undefined;
  if (JSON.stringify(before) === JSON.stringify(lines) && !isLink(path)) return;
  if (before?.length && findEntry(`${path}.before-cfha`) === undefined) writePrivateFile(`${path}.before-cfha`, before);
  writePrivateFile(path, lines);
}

/**
 * postgresql.auto.conf is read after cfha.conf. So that file keeps a limit that is above cfha's default, which the data
 * may need. postgresql.conf is written last.
 */
function writeFiles({ configuration, request }: Carrying, { dropped, limits, raised }: Verdict): void {
  const [main, auto] = [locateMain(configuration), locateAuto(configuration)];
  const files = [...configuration.files].toSorted(([one], [other]) => Number(one === main) - Number(other === main));
  for (const [path, lines] of files) {
    const unwanted = path === auto ? [...dropped, ...limits, ...request.overridden, ...request.chosen] : dropped;
    const kept = (path === auto ? raised : []).map((name) => formatLine(name, configuration.effective.get(name) ?? ''));
    const edited = lines
      .filter((line) => !kept.includes(line))
      .map((line) => (unwanted.includes(parseLine(line).name) ? `# removed by cfha: ${line}` : line));
    rewrite(path, [...edited, ...kept]);
  }
}

/** The service user's call. */
export const carrySettingsCall = defineNodeCall({
  name: 'carry-settings',
  request: carryRequestSchema,
  answer: remarksSchema,
  run: async (request) => {
    const { isCopy, version } = request;
    const configuration = loadConfiguration({ data: resolvePath(request.data), isCopy, version });
    const carrying: Carrying = { configuration, request, remarks: [] };
    await completeSettings(carrying);
    const verdict = await judge(carrying);
    writeFiles(carrying, verdict);
    removeFile(`${configuration.data}/${sourceSettingsName}`);
    const isReadOnly = /^(on|t|y|1)/.test(configuration.effective.get('default_transaction_read_only') ?? '');
    const readOnly = isReadOnly ? [{ kind: 'kept read-only', name: 'the server' }] : [];
    return [...carrying.remarks, ...listLostSettings(carrying, verdict), ...readOnly];
  },
});
