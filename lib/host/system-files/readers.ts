// Names the program that will read a generated file, and that tests it first (reader-test.ts).

/** A generated file. The text is passed as an argument, so it must have no secret. */
export type SystemFile = Readonly<{ path: string; text: string }>;

export const readerNames = [
  'systemd',
  'logrotate',
  'nft',
  'iptables',
  'ip6tables',
  'firewalld',
  'haproxy',
  'keepalived',
  'none',
] as const;

export type ReaderInput = SystemFile & Readonly<{ reader: (typeof readerNames)[number] }>;

/** Returns the file with the reader of its directory. */
export function withReader({ path, text }: SystemFile): ReaderInput {
  if (path.startsWith('/etc/systemd/system/')) return { path, text, reader: 'systemd' };
  return { path, text, reader: path.startsWith('/etc/logrotate.d/') ? 'logrotate' : 'none' };
}

/** The keys of cfha's units that systemd 239 of Enterprise Linux 8 lacks. A unit works without them. */
const optionalUnitKeys = 'OOMPolicy|ProcSubset|ProtectClock|ProtectHostname|ProtectKernelLogs|ProtectProc';

// systemd-analyze exits with 0 after a line that it ignores, and with 1 for a program that a later step installs. So
// its messages decide. An empty SYSTEMD_UNIT_PATH hides the units of the host. A drop-in is read only beside a unit.
// The program runs without privileges, because as root older versions move the caller's processes into another control
// group. The complaint about the probe shows that the program has read the units. The program also judges the host's
// mounts, which do not count.
const unitComplaintsFunction = String.raw`unit_complaints() {
  units=$1; shift
  for folder in "$units"/*.service.d; do
    unit=$units/$(basename "$folder" .d)
    [ ! -d "$folder" ] || [ -e "$unit" ] || printf '[Service]\nExecStart=/bin/true\n' >"$unit"
  done
  printf '[Service]\nExecStart=/bin/true\nCfhaProbe=1\n' >"$units/cfha-probe.service"
  for unit in "$units"/*; do [ -d "$unit" ] || set -- "$@" "$unit"; done
  said=$(setpriv --reuid=65534 --regid=65534 --clear-groups env -i PATH="$PATH" SYSTEMD_UNIT_PATH= \
    SYSTEMD_LOG_LEVEL=notice SYSTEMD_LOG_TARGET=console SYSTEMD_LOG_COLOR=0 systemd-analyze verify --man=no "$@" 2>&1)
  case $said in *CfhaProbe*) ;; *) printf 'systemd-analyze verify does not work on this host: %s\n' "$said"; return ;; esac
  printf '%s\n' "$said" |
    grep -aEi -e "$units/.*(ignoring|unknown|invalid|failed|contains)" \
      -e '\.(service|timer)[: ].*(refusing|bad unit file|failed to load properly)' |
    grep -aEv "Unknown (lvalue|key|key name) '(CfhaProbe|${optionalUnitKeys})'"
}
`;

// logrotate also exits with 0 after a line that it ignores. Messages about the logs do not count, because they depend
// on the host's logrotate.conf. The line "Handling" shows that the whole file was read. firewall-cmd exits with 0 after
// a bad rule among several, so its answers are counted. The firewalls read from a pipe, because SELinux may keep them
// from a temporary file.
const fileComplaintsFunction = String.raw`failure_of() { said=$("$@" 2>&1) || printf '%s: %s\n' "$1" "$said"; }
logrotate_complaints() {
  said=$(logrotate --debug --state "$1.state" "$1" 2>&1)
  printf '%s\n' "$said" | grep -aE "^(error|warning): .*$1(:| |$)" && return
  case $said in *'Handling '*' logs'*) ;; *) printf 'logrotate has not tested %s: %s\n' "$1" "$said" ;; esac
}
firewalld_complaints() {
  said=$(sed 's/^/--query-rich-rule=/' "$1" | xargs -r -d '\n' firewall-cmd --permanent 2>&1)
  answer='(^|: )(yes|no)$'
  [ "$(printf '%s\n' "$said" | grep -acE "$answer")" = "$(grep -c . "$1")" ] ||
    printf 'firewall-cmd has not accepted every rule: %s\n' "$(printf '%s\n' "$said" | grep -avE "$answer")"
}
file_complaints() {
  case $1 in
    logrotate) logrotate_complaints "$2" ;;
    nft) printf %s "$3" | failure_of nft --check -f - ;;
    iptables) printf %s "$3" | failure_of iptables-restore --wait --test --noflush ;;
    ip6tables) [ ! -e /proc/net/if_inet6 ] || printf %s "$3" | failure_of ip6tables-restore --wait --test --noflush ;;
    firewalld) firewalld_complaints "$2" ;;
    haproxy) failure_of haproxy -c -f "$2" ;;
    keepalived) failure_of keepalived --config-test --use-file "$2" ;;
  esac
}
`;

/**
 * The shell function `test_files [READER PATH TEXT]…`, which fails with the complaints of the readers. A file is
 * skipped if the host has it already, or lacks the optional program that reads it. systemd gets all units in one call.
 * TMPDIR is not used, because pam_tmpdir sets it to a directory that only root can enter.
 */
export const testFilesFunction = String.raw`${unitComplaintsFunction}${fileComplaintsFunction}
has_text() { [ -r "$1" ] && [ "$(cat -- "$1"; echo .)" = "$2." ]; }
test_files() (
  stage=$(unset TMPDIR; mktemp -d)
  trap 'rm -rf -- "$stage"' EXIT
  umask 022; chmod 0755 "$stage"
  complaints=$(
    while [ $# -gt 0 ]; do
      if ! has_text "$2" "$3"; then
        { mkdir -p -- "$(dirname "$stage$2")" && printf %s "$3" >"$stage$2"; } || exit 1
        ! command -v "$1" >/dev/null || file_complaints "$1" "$stage$2" "$3" || true
      fi
      shift 3
    done
    [ ! -d "$stage/etc/systemd/system" ] || unit_complaints "$stage/etc/systemd/system" || true
  )
  [ -n "$complaints" ] || exit 0
  echo 'a new file is refused by the program that reads it, so none was written:' >&2
  printf '%s\n' "$complaints" | sed -n -e "s|$stage||g" -e 1,5p >&2
  exit 1
)
`;

/** Returns the arguments of `test_files`. */
export function listReaderArguments(inputs: readonly ReaderInput[]): readonly string[] {
  return inputs.flatMap(({ reader, path, text }) => [reader, path, text]);
}
