// Finds the files of Red Hat's `pgsql-*` failover scripts on this host, sets them aside, and puts them back. The names
// in this file call those scripts "reference", after Red Hat's reference architecture. No state file is needed: the
// names of the saved files and the marks of the disabled lines show what was done. `root` is a prefix for all paths.
import { basename } from 'node:path';
import { exists, realPath, renameFile, replaceWithSymlink } from '../../lib/host/files/disk.ts';
import { editSystemFile } from '../../lib/host/system-files/foreign-file.ts';
import { scriptLibraryFile } from '../config/import-sysconfig.ts';
import { findReferenceScriptCalls, readCronAndBootFiles } from '../config/reference-calls.ts';
import { findScriptName, jobsByScriptName } from '../paths.ts';
import { canDisableLine, disableLines, enableLines, isDisabledLine } from './call-lines.ts';

/** The daily job that removes old WAL from the archive. */
export const pruneScriptFile = '/etc/cron.daily/pgsql-replication';
export const archiveScriptFile = `/usr/sbin/${findScriptName('archive-wal')}`;

/**
 * The files that a migration renames, in this order. The library is last, because the scripts need it. Renaming the
 * library also disables any copy of a script in another folder.
 */
const referenceFiles = [
  pruneScriptFile,
  '/etc/logrotate.d/pgsql-replication',
  ...Object.keys(jobsByScriptName).map((name) => `/usr/sbin/${name}`),
  scriptLibraryFile,
];

/**
 * The suffix of a renamed file. The final ~ makes cron, run-parts and logrotate ignore the file. On Enterprise Linux,
 * they ignore only a few endings.
 */
const savedSuffix = '.before-cfha~';

function listActiveFiles(cfha: string, root: string): readonly string[] {
  const isCfha = (path: string): boolean => realPath(path) === realPath(cfha) || basename(realPath(path)) === 'cfha';
  return referenceFiles.map((file) => root + file).filter((path) => exists(path) && !isCfha(path));
}

function listSavedFiles(root: string): readonly string[] {
  return referenceFiles.map((file) => root + file).filter((path) => exists(path + savedSuffix));
}

function listFilesWithDisabledLines(root: string): readonly string[] {
  return readCronAndBootFiles(root).flatMap(({ file, lines }) => (lines.some(isDisabledLine) ? file : []));
}

/**
 * Returns why `cfha sites install` must refuse this host: one line for each remaining script or call of a script, then
 * the remedy.
 */
export function findOldScriptProblems(cfha: string, root = ''): readonly string[] {
  const found = [
    ...findReferenceScriptCalls(cfha, root).map(({ file, line, name }) => `${file}, line ${line}, runs ${name}`),
    ...listActiveFiles(cfha, root).map((path) => `${path} belongs to the former scripts`),
  ];
  const remedy =
    'Red Hat’s pgsql-* scripts ignore cfha and its witnesses, so both sites could be primary. Run cfha sites migrate on the second site.';
  return found.length === 0 ? [] : [...found, remedy];
}

/**
 * Returns why `cfha sites install` must refuse the second site while a migration is unfinished. The first site may
 * still accept clients without a time limit. So `cfha sites watch` must not run here yet: if it promoted this site,
 * both sites would accept clients.
 */
export function findUnfinishedMigration(root = ''): readonly string[] {
  return listSavedFiles(root).some((path) => path.startsWith(`${root}/usr/sbin/`) && !exists(path))
    ? ['A migration is unfinished, so the first site may accept clients even after a failover. Run cfha sites migrate.']
    : [];
}

/** What `disableReferenceScripts` and `restoreReferenceScripts` would change, each change as a line of the plan. */
export type ReferenceChanges = Readonly<{
  toRetire: readonly string[];
  toRestore: readonly string[];
  /** Why neither function can run: a rename would overwrite a file. */
  conflicts: readonly string[];
  /**
   * One message for each line that runs a script together with other commands. `disableReferenceScripts` cannot disable
   * such a line safely.
   */
  tangledCalls: readonly string[];
}>;

export function listReferenceChanges(cfha: string, root = ''): ReferenceChanges {
  const calls = findReferenceScriptCalls(cfha, root);
  const active = listActiveFiles(cfha, root);
  const saved = listSavedFiles(root);
  const linesByFile = new Map(readCronAndBootFiles(root).map(({ file, lines }) => [file, lines]));
  return {
    toRetire: [
      ...calls.map(({ file, line, name }) => `disable line ${line} of ${file}, which runs ${name}`),
      ...active.map((path) => `rename ${path} to ${basename(path)}${savedSuffix}`),
    ],
    toRestore: [
      ...saved.map((path) => `rename ${path}${savedSuffix} to ${basename(path)}`),
      ...listFilesWithDisabledLines(root).map((file) => `enable the disabled lines of ${file}`),
    ],
    conflicts: active
      .filter((path) => saved.includes(path))
      .map((path) => `${path} and ${path}${savedSuffix} both exist, and cfha overwrites neither: remove one of them`),
    tangledCalls: calls
      .filter(({ file, line }) => !canDisableLine(linesByFile.get(file) ?? [], line))
      .map(
        ({ file, line, name }) =>
          `${file}, line ${line}, does more than run ${name}, so cfha cannot disable it: put the call on a line of its own`,
      ),
  };
}

/**
 * Disables the calls of the scripts, and renames their files. Only the script for archive_command becomes a link to
 * cfha at once. The other links are created only by the step `install`. A caller that cfha has not found could
 * otherwise use them to promote this site before cfha can block the first site's clients.
 */
export function disableReferenceScripts(cfha: string, root = ''): void {
  const calls = findReferenceScriptCalls(cfha, root);
  for (const file of new Set(calls.map((call) => call.file))) {
    const numbers = calls.filter((call) => call.file === file).map(({ line }) => line);
    editSystemFile(file, (text) => disableLines(text, numbers));
  }
  for (const path of listActiveFiles(cfha, root)) {
    renameFile(path, path + savedSuffix);
    if (path === root + archiveScriptFile) replaceWithSymlink(path, cfha);
  }
}

/** Undoes `disableReferenceScripts`, in the opposite order: no line is enabled before its script is back. */
export function restoreReferenceScripts(root = ''): void {
  for (const path of listSavedFiles(root).toReversed()) renameFile(path + savedSuffix, path);
  for (const file of listFilesWithDisabledLines(root)) editSystemFile(file, enableLines);
}
