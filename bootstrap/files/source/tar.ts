// Unpacks the tar file of a data directory (`postgres.source.tar`). The tar file is unpacked as the service user, because its content may
// be hostile.
import type { Argv } from '../../../lib/host/processes/exec.ts';
import { rootScriptArgv } from '../../../lib/host/files/owner-script.ts';
import { serviceUser } from '../data-directory.ts';

// Opens the tar file, and tests that it is a regular file owned by root or the service user. Then starts tar with the file as standard
// input. The program passes the compression type as an option, because tar cannot detect the type on standard input.
const openTarProgram = `import os, pwd, stat, sys
path, user, *argv = sys.argv[1:]
try:
    fd = os.open(path, os.O_RDONLY | os.O_NONBLOCK)
except PermissionError:
    sys.exit(f"{user} cannot read {path}. Users other than root can write to its directory, so the file is opened as {user}. Move the file to a directory that only root can write to")
except OSError as error:
    sys.exit(f"{path}: {error.strerror}")
found = os.fstat(fd)
if not stat.S_ISREG(found.st_mode):
    sys.exit(f"{path} is not a regular file")
if found.st_uid not in (0, pwd.getpwnam(user).pw_uid):
    sys.exit(f"{path} belongs to uid {found.st_uid}, neither to root nor to {user}. If it is the right file, run chown root {path}")
head = os.pread(fd, 6, 0)
kinds = {b"\\x1f\\x8b": "--gzip", b"BZh": "--bzip2", b"\\xfd7zXZ\\0": "--xz", b"\\x28\\xb5\\x2f\\xfd": "--zstd", b"LZIP": "--lzip"}
kind = next((option for magic, option in kinds.items() if head.startswith(magic)), "--no-auto-compress")
os.dup2(fd, 0)
os.execvp(argv[0], [kind if word == "COMPRESSION" else word for word in argv])
`;

/**
 * Shell functions. `open_tar TAR USER PROGRAM …` starts a program as USER, with the tar file as standard input. The function replaces an
 * argument COMPRESSION by tar's option for the detected compression. The script must also contain the shell functions of owner-script.ts.
 */
export const tarFunctions = `python() { command -v python3 || echo /usr/libexec/platform-python; }
open_tar() {
  tar=$1; user=$2; shift 2
  if [ "$(id -u)" = 0 ] && roots_alone "$tar"; then set -- runuser -u "$user" -- "$@"; fi
  as_owner "$tar" "$user" "$(python)" -c "$opener" "$tar" "$user" "$@" </dev/null
}
`;

/** The shell variable `opener`, which the functions in `tarFunctions` need. The value is the Python program that opens the tar file. */
export const tarVariables = { opener: openTarProgram } as const;

// Unpacks the tar file as the service user, who can create neither devices nor files of other owners. The data directory is the topmost
// directory that contains PG_VERSION, at any depth in the tar file.
const unpackProgram = `umask 077
cd "$1" || exit 1
rm -rf -- .cfha-unpacking
mkdir .cfha-unpacking
tar --extract "$2" --file=- --no-same-owner --no-same-permissions --directory=.cfha-unpacking
odd=$(find .cfha-unpacking ! -type f ! -type d ! -type l -print -quit)
[ -z "$odd" ] || { echo "the tar contains $odd, which is neither a file nor a directory" >&2; exit 1; }
# a tablespace or pg_wal of the server that it was taken from: those files may be in use, and are not in the tar
out=$(find .cfha-unpacking -type l \\( -lname '/*' -o -lname '..' -o -lname '../*' -o -lname '*/..' -o -lname '*/../*' \\) -printf '%p -> %l' -quit)
[ -z "$out" ] || { echo "the tar contains a link that points outside: $out" >&2; exit 1; }
find .cfha-unpacking ! -type l -perm /7000 -exec chmod ug-s,-t -- {} +
found=$(find .cfha-unpacking -type f -name PG_VERSION -printf '%d %h\\n' | sort -n | head -n 1)
[ -n "$found" ] || { echo 'the tar contains no data directory' >&2; exit 1; }
find "\${found#* }" -mindepth 1 -maxdepth 1 -exec mv -t . -- {} +
rm -rf -- .cfha-unpacking
chmod 0700 .`;

/** Returns the command that unpacks a tar file into an empty directory, as the service user. */
export function unpackTarArgv(tar: string, directory: string, user = serviceUser): Argv {
  const program = `${tarFunctions}opener=$1; unpack=$2; tar=$3; directory=$4; user=$5
open_tar "$tar" "$user" sh -euc "$unpack" unpack "$directory" COMPRESSION`;
  return rootScriptArgv(program, ['unpack', openTarProgram, unpackProgram, tar, directory, user]);
}
