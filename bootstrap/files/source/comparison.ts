// Compares a moved server with its source, by an inventory of each (inventory-sql.ts). All programs run as the service
// user.
import { quoted } from '../../../lib/host/processes/shell.ts';
import { clientFunctions } from './clients.ts';
import {
  databaseObjectsSql,
  databaseRemarksSql,
  prologueSql,
  rowsSql,
  serverObjectsSql,
  serverRemarksSql,
  serverSettingsSql,
} from './inventory-sql.ts';

const serverSql = serverSettingsSql + prologueSql + serverObjectsSql + serverRemarksSql;
const databaseSql = prologueSql + databaseObjectsSql + rowsSql + databaseRemarksSql;

// Reads the result's inventory, then the source's. Rows are compared by their number if one side has no checksum.
// Passwords and settings may be secrets, so their values are not printed.
const listLossesProgram = `BEGIN { FS = "\\t" }
function count(value) { sub(/ checksum .*/, "", value); return value }
function is_same(a, b) { return a "" == b "" || ($2 ~ /rows$/ && count(a) "" == count(b) "" && !(a ~ /checksum/ && b ~ /checksum/)) }
$1 != "must" { next }
FILENAME == ARGV[1] { found[$2, $3] = $4; lines[$0]; next }
$0 in lines { next }
!(($2, $3) in found) { print $2 " " $3 " is missing"; next }
is_same($4, found[$2, $3]) { next }
$2 == "password" || $2 == "setting" { print $2 " " $3 " differs"; next }
{ name = $3; place = ""; if (match(name, / in [^ ]*$/)) { place = substr(name, RSTART); name = substr(name, 1, RSTART - 1) }
  print $2 place ": the source has " name ": " $4 ", and the copy has " name ": " found[$2, $3] }`;

const listRemarksProgram = `BEGIN { FS = "\\t" }
FILENAME == ARGV[1] && $1 != "must" { found[$2, $3, $4] }
$1 != "may" { next }
FILENAME == ARGV[1] { print "remark kept " $2 "\\t" $3; next }
!(($2, $3, $4) in found || ($2, $3, "?") in found) { print "remark lost " $2 "\\t" $3 }`;

/**
 * Shell functions, in addition to `clientFunctions`. SOURCE and RESULT are files with an inventory.
 *
 * - `print_inventory CONNECTION DEPTH` prints the inventory of a server, and fails if a database cannot be read.
 * - `print_inventories DEPTH CONNECTION FILE CONNECTION FILE` reads two servers at the same time.
 * - `list_losses SOURCE RESULT` prints what the result lacks, and `list_remarks SOURCE RESULT` prints the lines for
 *   `listMoveNotes`.
 * - `require_no_loss SOURCE RESULT REMEDY` fails with the first losses, or else prints the remarks.
 */
export const comparisonFunctions = `${clientFunctions}print_database() { run_script "$1" "$3" ${quoted(databaseSql)} "$2"; }
print_server() { run_script "$1" postgres ${quoted(serverSql)} "$2"; }
print_inventory() {
  print_server "$1" "$2"
  each_database "$1" print_database "$1" "$2"
}
print_inventories() {
  print_inventory "$2" "$1" >"$3" &
  first=$!
  print_inventory "$4" "$1" >"$5" &
  second=$! failed=0
  wait "$first" || failed=1
  wait "$second" || failed=1
  return "$failed"
}
list_losses() { LC_ALL=C awk ${quoted(listLossesProgram)} "$2" "$1"; }
list_remarks() { LC_ALL=C awk ${quoted(listRemarksProgram)} "$2" "$1"; }
require_no_loss() {
  losses=$(list_losses "$1" "$2")
  if [ -z "$losses" ]; then list_remarks "$1" "$2"; return; fi
  echo "the copy differs from the source. $3" >&2
  printf '%s\\n' "$losses" | awk 'NR <= 4 { print substr($0, 1, 500) } END { if (NR > 4) print "and " NR - 4 " more" }' >&2
  exit 1
}
`;
