// Gives restored data the configuration that the backup had, as the input of `carrySettingsArgv`.
import type { Argv, Result } from '../../lib/host/processes/exec.ts';
import type { RegionContext } from '../context.ts';
import { pythonFunction } from '../files/source/tar.ts';
import type { Message } from '../../region/messages.ts';
import { reservedSettings } from '../../region/file/schema/settings.ts';
import { parseSettingPython } from '../../lib/postgres/settings/config-scripts.ts';
import { formatRule, parseAccessFile } from '../../region/access/access-file.ts';
import { listMoveNotes } from '../preflight/findings/source/move-notes.ts';
import { chosenSettingsHeading } from '../files/server-settings.ts';

// - Of the former cfha.conf, only those `postgres.settings` stay that the new region file does not name. The data may
//   need them.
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
${parseSettingPython}def parse_all(text): return dict(map(parse, text.split("\n")))
auto, former = "postgresql.auto.conf", read("cfha.conf")
prepared = len(os.listdir("pg_twophase"))
is_short = prepared > 0 and parse_all(read(auto)).get("max_prepared_transactions") == str(prepared)
write(auto, read(auto + ".cfha-original") + ("\nmax_prepared_transactions = %d\n" % (2 * prepared) if is_short else ""))
lines = former.partition("${chosenSettingsHeading}")[2].split("\n")[1:]
write("cfha.conf", "\n".join(line for line in lines if parse(line)[0] not in rules["chosen"]))
if os.path.exists("cfha-server.json"):
    recorded, own = json.loads(read("cfha-server.json"))["settings"], parse_all(former)
    kept = {name: value for name, value in recorded.items() if name not in rules["reserved"] and own.get(name) != value}
    kept["shared_preload_libraries"] = recorded.get("shared_preload_libraries", "")
    if is_short: kept.pop("max_prepared_transactions", None)
    write("cfha-source-settings", "\x1e".join(map("\x1f".join, kept.items())))
for path in (auto + ".cfha-original", "cfha-server.json", "pg_hba.conf.before-cfha", "backup_manifest"):
    if os.path.lexists(path): os.remove(path)
`;

/** Returns the command of the service user for the data in `layout.building`. */
export function collectSettingsArgv({ spec, layout }: RegionContext): Argv {
  const rules = { reserved: Object.keys(reservedSettings), chosen: Object.keys(spec.postgres.settings) };
  const program = `${pythonFunction}exec "$(python)" -c "$@"`;
  return ['sh', '-euc', program, 'collect-settings', collectProgram, layout.building, JSON.stringify(rules)];
}

/** Returns the command of the service user that prints the backup's pg_hba.conf, for `listLostAccessNotes`. */
export function printFormerAccessArgv({ layout }: RegionContext): Argv {
  return ['sh', '-euc', '[ ! -f "$1" ] || head -c 1048576 -- "$1"', 'former-access', `${layout.building}/pg_hba.conf`];
}

/** Returns a note with the hand-added rules of the backup, which the new region does not get. */
export function listLostAccessNotes({ layout }: RegionContext, { stdout }: Result): Message[] {
  const lost = parseAccessFile(stdout, layout.version).filter(({ rule, marked }) => rule !== undefined && !marked);
  return listMoveNotes({ stdout: lost.map((record) => `remark lost access rule\t${formatRule(record)}\n`).join('') });
}
