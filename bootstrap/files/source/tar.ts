// Shell functions that open and inspect the tar file of a data directory (`postgres.source.tar`).
import { inspectTarProgram } from './physical/tar-contents.ts';

// Opens the tar file, and tests that it is a regular file owned by root or the service user. Then starts tar with the
// file as standard input. The program passes the compression type as an option, because tar cannot detect the type on
// standard input.
const openTarProgram = `import os, pwd, shlex, stat, sys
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
    sys.exit(f"{path} belongs to uid {found.st_uid}, neither to root nor to {user}. If it is the right file, run chown root {shlex.quote(path)}")
head = os.pread(fd, 6, 0)
kinds = {b"\\x1f\\x8b": "--gzip", b"BZh": "--bzip2", b"\\xfd7zXZ\\0": "--xz", b"\\x28\\xb5\\x2f\\xfd": "--zstd", b"LZIP": "--lzip"}
kind = next((option for magic, option in kinds.items() if head.startswith(magic)), "--no-auto-compress")
os.dup2(fd, 0)
os.execvp(argv[0], [kind if word == "COMPRESSION" else word for word in argv])
`;

/** The shell function `python` prints the path of the node's Python. */
export const pythonFunction = 'python() { command -v python3 || echo /usr/libexec/platform-python; }\n';

/**
 * Shell functions. `open_tar TAR USER PROGRAM …` starts a program as USER, with the tar file as standard input. The
 * function replaces an argument COMPRESSION by tar's option for the detected compression. The script must also contain
 * the shell functions of owner-script.ts.
 */
export const tarFunctions = `${pythonFunction}open_tar() {
  tar=$1; user=$2; shift 2
  if [ "$(id -u)" = 0 ] && roots_alone "$tar"; then set -- runuser -u "$user" -- "$@"; fi
  as_owner "$tar" "$user" "$(python)" -c "$opener" "$tar" "$user" "$@" </dev/null
}
`;

/**
 * The shell variable `opener`, which the functions in `tarFunctions` need. The value is the Python program that opens
 * the tar file.
 */
export const tarVariables = { opener: openTarProgram } as const;

/**
 * The shell function `inspect_tar TAR USER VERSION` runs `inspectTarProgram`. Needs `tarFunctions` and
 * `tarInspectionVariables`.
 */
export const tarInspectionFunction = `inspect_tar() (
  inspected=$1 reader=$2
  set -- "$3"
  for part in "\${inspected%/*}"/pg_wal.tar* "\${inspected%/*}"/[0-9]*.tar*; do
    [ ! -f "$part" ] || set -- "$@" "\${part##*/}:$(stat -Lc %s -- "$part")"
  done
  open_tar "$inspected" "$reader" "$(python)" -c "$inspector" COMPRESSION "$@"
)
`;

export const tarInspectionVariables = { inspector: inspectTarProgram } as const;
