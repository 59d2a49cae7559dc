// Moves the configuration of a running server into its data directory. The server keeps its paths until it restarts, so
// each former file then leads to the new one. Nothing is written before PostgreSQL has confirmed all drafts.
import { dirname } from 'node:path';
import * as z from 'zod';
import { placeScratchEntry, withScratchDirectory } from '../../../lib/host/files/directories.ts';
import { renameFile, replaceFile, replaceWithSymlink } from '../../../lib/host/files/disk.ts';
import { findTarget, isPresent, isWritable, leadsToFile } from '../../../lib/host/files/tree.ts';
import { getOwnIdentity } from '../../../lib/host/identity.ts';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { getUserName } from '../../../node/data/places.ts';
import { keepCopy } from '../../../node/data/settings-files.ts';
import { flattenRules, flattenSettings, isAgentLine, joinLines, placeSettings } from './flattening.ts';
import { listForwardingLines, selectOuterPaths, serverFiles, serverPathsSchema } from './outer-files.ts';
import { proveSameRules, proveSameSettings, type Bench } from './proof.ts';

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
