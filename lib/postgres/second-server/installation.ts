// Finds what a PostgreSQL installation uses outside its own directories, so that a confined server (confinement.ts) can
// read it too.
import { dirname, join } from 'node:path';

/**
 * The shell program that prints where the links of installations lead, and the directories of the dynamic linker. The
 * service user runs it. Arguments: prefixes and directories of libraries. A chain of links works only if each step
 * exists, so each step is printed. The distributions keep the shared files apart from the prefix.
 */
export const listLinkedPathsProgram = String.raw`each() { printf '%s\n' "$links" | xargs -d '\n' "$@"; }
for top; do shift; [ "$top" = /usr ] || set -- "$@" "$top"; done
links=$(find -L "$@" /usr/share/postgresql /usr/share/pgsql /usr/lib64/pgsql /usr/lib/locale -maxdepth 5 \
  '(' -name include -o -name man -o -name bitcode -o -name terminfo -o -name base -o -name pg_wal -o -name pg_tblspc ')' -prune -o -xtype l -print)
each realpath -qe --
for _ in 1 2 3 4 5 6 7 8; do
  links=$(each sh -c 'find "$@" -maxdepth 0 -type l \( -lname "/*" -printf "%l\n" -o -printf "%h/%l\n" \)' follow)
  [ -n "$links" ] || break
  each realpath -ms --
done
/sbin/ldconfig -p | sed -n 's,.* => \(/.*\)/.*,\1,p'`;

const searchPaths: readonly string[] = ['dynamic_library_path', 'extension_control_path'];
const libraryLists: readonly string[] = ['shared_preload_libraries', 'session_preload_libraries'];

/** The settings that `listLibraryDirectories` reads. */
export const libraryNames: readonly string[] = [...searchPaths, ...libraryLists];

/** Returns the directories that a server's settings name for libraries and extensions. */
export function listLibraryDirectories(settings: Readonly<Record<string, string | number>>): readonly string[] {
  return Object.entries(settings)
    .flatMap(([name, value]) => {
      if (searchPaths.includes(name)) return String(value).split(':');
      const libraries = libraryLists.includes(name) ? String(value).split(',') : [];
      return libraries.map((one) => dirname(one.replaceAll('"', '').trim()));
    })
    .map((path) => join(path, '.'))
    .filter((path) => path.startsWith('/') && path !== '/');
}

/** Matches a server's error about a missing file that is no part of its data. */
export const missingFilePattern = /(access file "|file "[/])[^"]*": No such file|cannot open shared object file/;

export const confinementHint =
  'This server is confined: it sees its data, /etc, /usr, /opt, and what its installation links to. For a file elsewhere, add a link in its lib directory';

/** Returns an error of a confined server. If the confinement may have caused it, the text says so. */
export function explainMissingFile(error: string): string {
  return missingFilePattern.test(error) && !error.includes(confinementHint) ? `${error}. ${confinementHint}` : error;
}
