// Moves the configuration of a running server into its data directory. The server keeps its paths until it restarts, so
// each former file then leads to the new one. Nothing is written before PostgreSQL has confirmed all drafts.
import { dirname } from 'node:path';
import * as z from 'zod';
import { placeScratchEntry, withScratchDirectory } from '../../../lib/host/files/directories.ts';
import { renameFile, replaceFile, replaceWithSymlink } from '../../../lib/host/files/disk.ts';
import { findTarget, isPresent, isWritable, leadsToFile } from '../../../lib/host/files/tree.ts';
import { getOwnIdentity } from '../../../lib/host/identity.ts';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import { runChecked } from '../../../lib/host/processes/checked.ts';
import { OperationalError, type Exec } from '../../../lib/host/processes/exec.ts';
import { getUserName } from '../../../lib/node/data/places.ts';
import { keepCopy } from '../../../lib/node/data/settings-files.ts';
import { readLines } from '../../source/physical/settings-files.ts';
import { flattenRules, flattenSettings, isAgentLine, joinLines, placeSettings } from './flattening.ts';
import { listForwardingLines, selectOuterPaths, serverFiles, serverPathsSchema } from './outer-files.ts';

const requestSchema = z.object({
  bindir: z.string(),
  data: z.string(),
  version: z.number(),
  paths: serverPathsSchema,
  /** The settings that the running server finds in its files. */
  names: z.array(z.string()).readonly(),
  onlyProves: z.boolean(),
});

type File = (typeof serverFiles)[number] & Readonly<{ path: string }>;
type Draft = File & Readonly<{ lines: readonly string[] }>;

async function prepareDraft(bench: Bench, file: File, names: readonly string[]): Promise<Draft> {
  const { setting, name, path } = file;
  if (!isWritable(dirname(path))) throw new OperationalError(`${getUserName()} cannot write to ${dirname(path)}`);
  const lines = setting === 'config_file' ? flattenSettings(path, bench.data) : flattenRules(path, bench.version);
  const files = { present: path, draft: `${bench.work}/${name}` };
  placeScratchEntry(files.draft, { text: joinLines(lines) });
  if (setting === 'config_file') {
    const compared = names.filter((one) => !placeSettings.includes(one));
    await proveSameSettings(bench, files, compared);
  } else if (isPresent(path)) await proveSameRules(bench, files, setting);
  return { ...file, lines };
}

function replaceKeepingCopy(path: string, lines: readonly string[], mode: number): void {
  if (leadsToFile(path)) keepCopy(path);
  replaceFile(path, joinLines(lines), { ...getOwnIdentity(), mode });
}

/** Each step is atomic, so the server may reload or start at any moment. */
function install({ setting, name, path, lines }: Draft, data: string): void {
  const target = `${data}/${name}`;
  replaceKeepingCopy(target, lines, 0o600);
  if (setting === 'config_file') {
    const head =
      '# cfha adopt has moved the settings, with all included files, to the last file below. Change them there.';
    // The agent would append its missing lines, and they would then override the settings that follow them today.
    const forwarding = [head, ...new Set(lines.filter(isAgentLine)), ...listForwardingLines(data)];
    replaceKeepingCopy(path, forwarding, (findTarget(path)?.mode ?? 0o600) & 0o777);
    return;
  }
  if (leadsToFile(path)) keepCopy(path);
  replaceWithSymlink(`${path}.cfha-new~`, target);
  renameFile(`${path}.cfha-new~`, path);
}

/** The service user's call. It leaves out the files that an earlier run has moved. */
export const gatherSettingsCall = defineNodeCall({
  name: 'gather-settings',
  request: requestSchema,
  answer: z.null(),
  run: ({ paths, names, onlyProves, ...server }, { exec }) =>
    withScratchDirectory('cfha-test.', async (work) => {
      const outer = selectOuterPaths(paths, server.data);
      const drafts: Draft[] = [];
      for (const file of serverFiles) {
        const path = outer[file.setting];
        if (path !== undefined) drafts.push(await prepareDraft({ ...server, exec, work }, { ...file, path }, names));
      }
      if (!onlyProves) for (const draft of drafts) install(draft, server.data);
      return null;
    }),
});

/** `work`: a scratch directory. */
export type Bench = Readonly<{ exec: Exec; work: string; bindir: string; data: string; version: number }>;

type Files = Readonly<{ present: string; draft: string }>;

/**
 * Lets the installed PostgreSQL read a file and its draft, without the node's own server. Throws `OperationalError` if
 * they differ. The message names no value, which may be a password.
 */
async function proveSameSettings(
  { exec, work, bindir, data }: Bench,
  { present, draft }: Files,
  names: readonly string[],
): Promise<void> {
  placeScratchEntry(`${work}/cfha.conf`, { target: `${data}/cfha.conf` });
  const show = (name: string, file: string): Promise<string> =>
    runChecked(exec, [`${bindir}/postgres`, '-C', name, '-D', data, `--config_file=${file}`]);
  for (const name of names)
    if ((await show(name, present)) !== (await show(name, draft)))
      throw new OperationalError(`${name} would have another value in a copy of ${present}`);
}

const firstVersionWithMappingsView = 15;

/** Only a server parses these files, so a temporary instance shows them in its views. */
async function proveSameRules(
  { exec, work, bindir, version }: Bench,
  { present, draft }: Files,
  setting: 'hba_file' | 'ident_file',
): Promise<void> {
  if (readLines(present).join('\n') === readLines(draft).join('\n')) return;
  if (setting === 'ident_file' && version < firstVersionWithMappingsView)
    throw new OperationalError(`${present} names other files with @, and PostgreSQL ${version} cannot test a copy`);
  const instance = `${work}/${setting}`;
  const rows = `${work}/rows`;
  await runChecked(exec, [`${bindir}/initdb`, '-N', '--no-locale', '--auth=reject', '-D', instance]);
  const view = setting === 'hba_file' ? 'pg_hba_file_rules' : 'pg_ident_file_mappings';
  const input = `COPY (SELECT to_jsonb(one) - 'file_name' - 'line_number' FROM ${view} one) TO '${rows}'\n`;
  const show = async (file: string): Promise<string> => {
    const options = ['-D', instance, '--exit_on_error=on', '--fsync=off', `--${setting}=${file}`];
    await runChecked(exec, [`${bindir}/postgres`, '--single', ...options, 'postgres'], { input });
    return readLines(rows).join('\n');
  };
  if ((await show(present)) !== (await show(draft)))
    throw new OperationalError(`a copy of ${present} with its included files would have other rules`);
}
