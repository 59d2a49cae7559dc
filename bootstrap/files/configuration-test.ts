// Lets the installed PostgreSQL test a configuration, without changing it and without the node's own server.
//
// Only a starting server reads pg_hba.conf and compares settings with each other. So the test starts one in a temporary
// directory that has nothing but a control file. If that server accepts the files, it looks for its WAL next, and ends
// by itself.
import { encodeLosslessly } from '../../lib/host/files/lossless-text.ts';
import { rootScriptArgv } from '../../lib/host/files/owner-script.ts';
import { cleanLine } from '../../lib/host/foreign-text.ts';
import type { Argv, Result } from '../../lib/host/processes/exec.ts';
import { parseServerOptions } from '../../lib/postgres/settings/config-files.ts';
import { includeCfhaConfFunction } from './data-directory.ts';

export type ConfigurationTest = {
  readonly bindir: string;
  readonly user: string;
  /** The data directory and the postgresql.conf of an instance. Without them, the new files are tested alone. */
  readonly instance?: { readonly data: string; readonly config: string } | undefined;
  /** The agent's parameter start_opt. */
  readonly startOptions?: string | undefined;
  /** The texts that are tested in the place of cfha.conf and pg_hba.conf. */
  readonly newFiles?: { readonly settings: string; readonly access: string };
};

export type ConfigurationVerdict = {
  readonly state: 'accepted' | 'refused' | 'untested';
  /** The messages of PostgreSQL, or why the test did not run. */
  readonly because: string;
};

const refusedExitCode = 3;

/**
 * After these words, PostgreSQL's messages quote a piece of a line, which may be part of a password. For JavaScript and
 * for sed.
 */
const quotedPiecePattern =
  /(name=value format|option name|secret list|token too long|near token|ldapbindpasswd=|radiussecrets=).*/;

/** Returns PostgreSQL's message about a line of a configuration file, without anything that may be secret. */
export function hideQuotedPiece(message: string): string {
  return message.replace(quotedPiecePattern, '$1 …');
}

// Below $view, links repeat the directory of postgresql.conf and its parents, so that relative includes lead to the
// present files. The agent writes its included files only before a start, so they are left out.
const arrangeFilesProgram = `view=$work/view folder=$(dirname -- "\${config:-/.}")
mkdir -p "$view$folder" "$work/data"
parent=$config
while [ -n "$parent" ]; do
  parent=\${parent%/*}
  for entry in "$parent"/* "$parent"/.[!.]*; do
    [ -e "$view$entry" ] || [ -L "$view$entry" ] || printf '%s\\0' "$entry"
  done | xargs -0r ln -s -t "$view$parent" --
done
place() { rm -f -- "$1"; cat >"$1"; }
main=$view\${config:-/postgresql.conf}
head -c 16777216 -- "\${config:-/dev/null}" >"$work/present"
sed 's/.*# added by pgsql RA[[:space:]]*$//' "$work/present" | place "$main"
cat >"$work/new"
if [ -s "$work/new" ]; then
  hba=\${main%/*}/pg_hba.conf
  sed -n 1p "$work/new" | base64 -d | place "\${main%/*}/cfha.conf"
  sed -n 2p "$work/new" | base64 -d | place "$hba"
  include_cfha_conf "$main"
fi
`;

// The first step of initdb writes the control file, and then fails for lack of other directories. Some settings depend
// on the size of a WAL segment.
const writeControlFileProgram = `cd "$work/data" || exit 1
major=$("$postgres" --version | sed -E 's/^[^0-9]*([0-9]+).*/\\1/')
echo "$major" >PG_VERSION; : >postgresql.conf
mkdir -p base global pg_dynshmem pg_multixact/members pg_multixact/offsets pg_notify pg_stat_tmp pg_subtrans pg_tblspc pg_wal pg_xact
segment=$("\${postgres%/*}/pg_controldata" -D "$data" 2>/dev/null | sed -n 's/^Bytes per WAL segment: *//p')
if [ "$major" -lt 15 ]; then mode=-x1; else mode=; fi
"$postgres" --boot \${mode:+"$mode"} -F -D . -X "\${segment:-16777216}" --shared_buffers=1MB --huge_pages=off --wal_init_zero=off 2>"$work/log" ||
  [ -s global/pg_control ] || { tail -n 3 "$work/log" >&2; exit 1; }
rm -r pg_wal
[ -z "$data" ] || ln -s -- "$data/postgresql.auto.conf" .
`;

// The options keep the server within its directory, and off the network. PostgreSQL still checks the values that they
// override. A node may not have its certificate yet, so ciphers and protocols are tested with a temporary one.
const startServerProgram = `set -- "$@" -D . --data_directory="$work/data" --config_file="$main" --external_pid_file="$work/pid" --ident_file=/dev/null \\
  --listen_addresses= --unix_socket_directories="$work" --shared_preload_libraries= --fsync=off \\
  --shared_buffers=1MB --wal_buffers=64kB --huge_pages=off --logging_collector=off --log_destination=stderr \\
  --log_line_prefix= --log_min_messages=error --log_error_verbosity=default --lc_messages=C
[ "$major" -ge 15 ] || set -- "$@" --stats_temp_directory=pg_stat_tmp
if [ -z "$hba" ]; then
  hba=$("$postgres" -C hba_file "$@" -D "$data" 2>"$work/log") || refuse
fi
ssl=$("$postgres" -C ssl "$@" 2>"$work/log") || refuse
if [ "$ssl" = on ]; then
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-384 -nodes -subj /CN=test -keyout key -out cert 2>"$work/log" ||
    { echo "openssl has made no certificate for the test of the TLS settings: $(tail -n 3 "$work/log")" >&2; exit 1; }
fi
"$postgres" "$@" --hba_file="$hba" --ssl="$ssl" --ssl_cert_file=cert --ssl_key_file=key \\
  --ssl_ca_file= --ssl_crl_file= --ssl_dh_params_file= 2>"$work/log" || grep -q '^FATAL:  required WAL directory' "$work/log" || refuse
`;

// The view lacks the files of a directory that the user can enter but not list. include_if_exists would pass over them.
const checkSkippedFilesProgram = String.raw`sed -n "s|^LOG:  skipping missing configuration file .$view\(.*\).\$|\1|p" "$work/log" |
  while IFS= read -r file; do
    [ ! -r "$file" ] || { echo "$file was left out, because $(id -un) cannot list a directory above it" >&2; exit 1; }
  done`;

// Prints the server's complaints on one line, with the real paths. The remark that a rule cannot match prevents no
// start.
const refuseFunction = `refuse() {
  grep -q '^FATAL:' "$work/log" || grep -q '^postgres: ' "$work/log" || { echo 'the server has ended without a verdict' >&2; exit 1; }
  sed -E '/cannot match because/,/^CONTEXT:/d; /^LOG: +(starting|listening|skipping missing|database system)/d
    s/${quotedPiecePattern.source}/\\1 …/; s/^([A-Z]+|postgres): +//; s/[.]$//' "$work/log" | head -n 12 |
    awk -v work="$work" '{ gsub(work "/(view|data/)", ""); printf "%s%s", (NR > 1 ? "; " : ""), $0 } END { print "" }' >&2
  exit ${String(refusedExitCode)}
}
`;

// Arguments: the bindir, the data directory, postgresql.conf, and options of the server. The input has the new files in
// base64.
const testProgram = `${includeCfhaConfFunction}${refuseFunction}postgres=$1/postgres data=$2 config=\${3:+$(realpath -ms -- "$3")} hba=; shift 3
export LC_ALL=C; umask 077
unset TMPDIR # root's own, or too long for a socket
work=$(mktemp -dt cfha-test.XXXXXXXX)
trap 'cd /; rm -rf -- "$work"' EXIT
trap 'exit 1' HUP INT PIPE TERM
${arrangeFilesProgram}${writeControlFileProgram}${startServerProgram}${checkSkippedFilesProgram}`;

/**
 * Returns the command of root that fails with PostgreSQL's messages unless a server would start with this
 * configuration.
 */
export function buildConfigurationTest(test: ConfigurationTest): { readonly argv: Argv; readonly input: string } {
  const { bindir, user, instance = { data: '', config: '' }, startOptions = '', newFiles } = test;
  const options = Object.entries(parseServerOptions(startOptions, 'start_opt')).map(
    ([name, { value }]) => `--${name}=${value}`,
  );
  const program = 'user=$1 program=$2; shift 2; feed_user "$user" timeout -k 5 60 sh -euc "$program" "$0" "$@"';
  const texts = newFiles === undefined ? [] : [newFiles.settings, newFiles.access];
  return {
    argv: rootScriptArgv(program, [
      'test-configuration',
      user,
      testProgram,
      bindir,
      instance.data,
      instance.config,
      ...options,
    ]),
    input: texts.map((text) => `${encodeLosslessly(text).toString('base64')}\n`).join(''),
  };
}

export function parseConfigurationVerdict({ code, stderr, failure }: Result): ConfigurationVerdict {
  if (code === 0) return { state: 'accepted', because: '' };
  const because = cleanLine(stderr.trim(), 2000) || (failure ?? `exit code ${String(code)}`);
  return { state: code === refusedExitCode ? 'refused' : 'untested', because };
}
