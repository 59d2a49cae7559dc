// Lets the installed PostgreSQL read a configuration file and its draft, and throws `OperationalError` if they differ.
// The node's own server is not involved.
import { placeScratchEntry } from '../../../lib/host/files/directories.ts';
import { runChecked } from '../../../lib/host/processes/checked.ts';
import { OperationalError, type Exec } from '../../../lib/host/processes/exec.ts';
import { readLines } from '../../source/physical/settings-files.ts';

/** `work`: a scratch directory. */
export type Bench = Readonly<{ exec: Exec; work: string; bindir: string; data: string; version: number }>;

type Files = Readonly<{ present: string; draft: string }>;

/** The message names no value, which may be a password. */
export async function proveSameSettings(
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
export async function proveSameRules(
  { exec, work, bindir, version }: Bench,
  { present, draft }: Files,
  setting: 'hba_file' | 'ident_file',
): Promise<void> {
  if (readLines(present).join('\n') === readLines(draft).join('\n')) return;
  if (setting === 'ident_file' && version < firstVersionWithMappingsView)
    throw new OperationalError(`${present} names other files with @, and PostgreSQL ${version} cannot test a copy`);
  const [instance, rows] = [`${work}/${setting}`, `${work}/rows`];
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
