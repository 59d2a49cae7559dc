// Gives restored data the configuration that the backup had, as the input of `carrySettingsArgv`.
import type { Argv } from '../../lib/host/processes/exec.ts';
import type { RegionContext } from '../context.ts';
import { pythonFunction } from '../files/source/tar.ts';
import { reservedSettings } from '../region-file/schema/settings.ts';

// - Of the former cfha.conf, only those `postgres.settings` stay that the new region file does not name. The data may need them.
// - server.json also has the settings of files outside the data directory. The program writes them as a clone does.
// - The WAL may have prepared more transactions than the backup's settings allow.
const collectProgram = String.raw`import json, os, re, sys
os.chdir(sys.argv[1]); os.umask(0o077)
rules = json.loads(sys.argv[2])
def read(path):
    if not os.path.exists(path): return ""
    with open(path, "rb") as file: return os.fsdecode(file.read())
def write(path, text):
    with open(path, "wb") as file: file.write(os.fsencode(text))
def parse(text):
    found = re.findall(r"^([\w.$]+) = (?:'(.*)'|(.*))$", text, re.M)
    return {name: bare or re.sub(r"(['\\])\1", r"\1", quoted) for name, quoted, bare in found}
auto, former = "postgresql.auto.conf", read("cfha.conf")
prepared = len(os.listdir("pg_twophase"))
is_short = prepared > 0 and parse(read(auto)).get("max_prepared_transactions") == str(prepared)
write(auto, read(auto + ".cfha-original") + ("\nmax_prepared_transactions = %d\n" % (2 * prepared) if is_short else ""))
lines = former.partition("# postgres.settings of the region file.\n")[2].splitlines(True)
write("cfha.conf", "".join(line for line in lines if line.split(" ")[0] not in rules["chosen"]))
if os.path.exists("cfha-server.json"):
    recorded, own = json.loads(read("cfha-server.json"))["settings"], parse(former)
    kept = {name: value for name, value in recorded.items() if name not in rules["reserved"] and own.get(name) != value}
    kept["shared_preload_libraries"] = recorded.get("shared_preload_libraries", "")
    if is_short: kept.pop("max_prepared_transactions", None)
    write("cfha-source-settings", "\x1e".join(map("\x1f".join, kept.items())))
for line in read("pg_hba.conf").splitlines():
    if re.match(r"\s*[^#\s]", line) and not line.endswith("# cfha"):
        sys.stdout.buffer.write(os.fsencode("remark lost access rule\t%s\n" % " ".join(re.sub(r"\w+=.*", "", line).split())))
for path in (auto + ".cfha-original", "cfha-server.json", "pg_hba.conf.before-cfha", "backup_manifest"):
    if os.path.lexists(path): os.remove(path)
`;

/** Returns the command of the service user for the data in `layout.building`. The output is for `listMoveNotes`. */
export function collectSettingsArgv({ spec, layout }: RegionContext): Argv {
  const rules = { reserved: Object.keys(reservedSettings), chosen: Object.keys(spec.postgres.settings) };
  const program = `${pythonFunction}exec "$(python)" -c "$@"`;
  return ['sh', '-euc', program, 'collect-settings', collectProgram, layout.building, JSON.stringify(rules)];
}
