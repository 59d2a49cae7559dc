// What bootstrap does with a repository on a node, beyond writing its files.
import * as z from 'zod';
import { timeOfDayMs } from '../../../lib/host/clock.ts';
import { isDirectory, readText, copyFile } from '../../../lib/host/files/disk.ts';
import { listMatching, leadsToFile } from '../../../lib/host/files/tree.ts';
import { findUser, execAs, getOwnIdentity } from '../../../lib/host/identity.ts';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import { succeeds, runChecked } from '../../../lib/host/processes/checked.ts';
import { OperationalError, type Exec } from '../../../lib/host/processes/exec.ts';
import { viewSchema, withPlace, type View, type OpenPlace } from '../../source/restore/read-only-view.ts';
import { serviceUser } from '../../server/data-directory.ts';

/** Opens a repository from a node that may have none of its settings yet. Nothing is written. */
export const inspectRepositoryCall = defineNodeCall({
  name: 'inspect-repository',
  /** `isWritten`: the region will write to the repository. */
  request: z.object({ view: viewSchema, isWritten: z.boolean() }),
  /** `output`: for `parseRepositoryState`. Undefined without pgBackRest, which is a finding of its own. */
  answer: z.object({ release: z.string(), output: z.string() }).optional(),
  run: async ({ view, isWritten }, { exec }) => {
    const version = await exec({ argv: ['pgbackrest', 'version'], timeoutMs: 60_000 });
    if (version.failure === 'not found') return undefined;
    const release = version.stdout.trim();
    try {
      if (isWritten) await expectWritable(view, exec);
      return { release, output: await withPlace(view, exec, (place) => readInfo(place, exec)) };
    } catch (error) {
      if (!(error instanceof OperationalError)) throw error;
      return { release, output: error.message };
    }
  },
});

/** Only a process of the user itself gets the answer of ACLs and of an NFS server. */
async function expectWritable({ directory = '', mount }: View, exec: Exec): Promise<void> {
  const user = await findUser(serviceUser, exec);
  if (user === undefined || mount !== undefined || !isDirectory(directory)) return;
  if (!(await succeeds(execAs(user, exec), ['test', '-w', directory])))
    throw new OperationalError(`the user ${serviceUser} cannot write to the directory`);
}

/** Returns what `pgbackrest info` has printed, or the error. */
async function readInfo({ archive, config = '', user }: OpenPlace, exec: Exec): Promise<string> {
  const options = [`--config=${config}`, `--stanza=${archive}`, '--io-timeout=5', '--log-level-stderr=error'];
  const ask = (...words: readonly string[]) =>
    execAs(user, exec)({ argv: ['timeout', '60', 'pgbackrest', ...options, ...words], maxOutputChars: 4 * 2 ** 20 });
  const info = await ask('--output=json', 'info');
  // `info` takes a missing bucket for a missing stanza; `repo-ls` does not.
  const last = info.code === 0 && info.stdout.includes('missing stanza') ? await ask('repo-ls') : info;
  return last.code === 0 ? info.stdout : last.stderr;
}

/** Copies pgBackRest's configuration, unless it has the line with the new key. */
export const keepFormerKeyCall = defineNodeCall({
  name: 'keep-former-key',
  request: z.object({ file: z.string(), line: z.string() }),
  answer: z.void(),
  run: ({ file, line }) => {
    if (`\n${readText(file) ?? ''}\n`.includes(`\n${line}`)) return;
    const stamp = new Date(timeOfDayMs()).toISOString().replaceAll(/[-:]|\.\d+/g, '');
    copyFile(file, `${file}.until-${stamp}`, { ...getOwnIdentity(), mode: 0o600 });
  },
});

/**
 * PostgreSQL archives a history file once, perhaps into a former archive. A restore on bare servers needs it. Runs as
 * the service user.
 */
export const archiveHistoriesCall = defineNodeCall({
  name: 'archive-histories',
  request: z.object({ data: z.string(), push: z.tuple([z.string()], z.string()).readonly() }),
  answer: z.void(),
  run: async ({ data, push }, { exec }) => {
    for (const file of listMatching(`${data}/pg_wal`, /\.history$/).filter(leadsToFile))
      await runChecked(exec, [...push, file]);
  },
});
