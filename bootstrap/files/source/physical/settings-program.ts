// The Python program that makes the configuration of a physical copy complete within its data directory, from which the
// standbys are cloned. Python 3.6 or later runs it.
// https://www.postgresql.org/docs/current/config-setting.html#CONFIG-INCLUDES
import { parseSettingPython } from '../../../../lib/postgres/settings/config-scripts.ts';

const basics = String.raw`import glob, json, os, re, subprocess, sys
from concurrent.futures import ThreadPoolExecutor
data, bindir, layout, rules = os.path.realpath(sys.argv[1]), sys.argv[2], sys.argv[3], json.loads(sys.argv[4])
is_copy, defaults = rules["isCopy"], rules["defaults"]
main, auto, shown = (os.path.join(data, name) for name in ("postgresql.conf", "postgresql.auto.conf", "cfha-source-settings"))
os.umask(0o077)
def remark(kind, name): sys.stdout.buffer.write(os.fsencode("remark %s\t%s\n" % (kind, name)))
def is_inside(path): return (os.path.realpath(path) + "/").startswith(data + "/")
def read(path):
    if not os.path.isfile(path) or os.path.getsize(path) > 2 ** 24: sys.exit(path + " is not a regular file of at most 16 MB")
    if not os.access(path, os.R_OK): sys.exit("the owner of the data cannot read " + path)
    with open(path, "rb") as file: return [os.fsdecode(line.rstrip(b"\n")) for line in file]
def write(path, lines):
    with open(path + ".cfha-new", "wb") as file:
        file.write(os.fsencode("".join(line + "\n" for line in lines))); file.flush(); os.fsync(file.fileno())
    os.rename(path + ".cfha-new", path)
${parseSettingPython}def format_line(name, value): return "%s = '%s'" % (name, re.sub(r"(['\\])", r"\1\1", value).replace("\n", r"\n"))
def run(*argv):
    done = subprocess.run(argv, stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=dict(os.environ, LC_ALL="C"))
    return done.returncode == 0, os.fsdecode(done.stderr if done.returncode else done.stdout).rstrip("\n")
def must(*argv):
    succeeded, output = run(*argv)
    return output if succeeded else sys.exit(output)
def show(name, *options): return run(bindir + "/postgres", "-C", name, "-D", data, *options)
def normalise(name, value): return show(name, "--config-file=/dev/null", "-c", name + "=" + value)
`;

// Outside a copy are the files of the node, and not those of the source. Debian's server has `data_directory` in a file
// below /etc. If a file is lost, the limits come from pg_control and from the data: replorigin_checkpoint has 16 bytes
// for each origin of a subscription.
const reading = String.raw`def find_main():
    if is_copy: return main if os.path.lexists(main) else None
    fields = must("sh", "-euc", layout, "layout", data).split("\0")
    named = [fields[n + 1] for n in range(0, len(fields) - 1, 3) if fields[n] == "config"]
    for path in named[:1] or sorted(glob.glob("/etc/postgresql/%d/*/postgresql.conf" % rules["version"])):
        if named: return path
        directory = dict(map(parse, read(path))).get("data_directory", data if "/main/" in path else "/")
        if os.path.realpath(directory) == data: return path
files, effective, lost = {}, {}, []
def follow(path, line, depth, is_inlined):
    name, value = parse(line)
    target = os.path.normpath(os.path.join(os.path.dirname(path), value))
    if "# added by pgsql RA" in line: return []
    if not is_copy and value == "cfha.conf": return [line]
    if is_copy and (os.path.isabs(value) or not is_inside(target)) or not os.path.exists(target):
        if name != "include_if_exists" or is_copy and not is_inside(target): lost.append(value)
        return ["# removed by cfha: %s %s" % (name, value)]
    parts = sorted(glob.glob(glob.escape(target) + "/*.conf")) if name == "include_dir" else [target]
    if is_inlined or os.path.isabs(value) or value == "cfha.conf" or not all(map(is_inside, [target] + parts)):
        return [one for part in parts for one in ["# copied by cfha from " + part] + load(part, depth + 1, True)]
    for part in parts: files[part] = load(part, depth + 1, False)
    return [line]
def load(path, depth, is_inlined):
    if depth > 10: sys.exit(path + " is included more than 10 levels deep")
    lines = []
    for line in read(path):
        name, value = parse(line)
        if name in ("include", "include_if_exists", "include_dir"): lines += follow(path, line, depth, is_inlined); continue
        if name: effective[name] = value
        lines.append(line)
    return lines
def read_limits():
    names = {"max_prepared_xacts": "max_prepared_transactions", "max_locks_per_xact": "max_locks_per_transaction"}
    return [(names.get(name, name), value) for name, value in re.findall(r"^(\w+) setting: +(\w+)$", must(bindir + "/pg_controldata", data), re.M)]
def count_slots():
    origins, slots = os.path.join(data, "pg_logical/replorigin_checkpoint"), glob.glob(glob.escape(data) + "/pg_replslot/*")
    needed = max(len(slots), os.path.getsize(origins) // 16 if os.path.exists(origins) else 0)
    names = ["max_replication_slots"] + ["max_active_replication_origins"] * (rules["version"] >= 18)
    return [(name, str(needed + 10)) for name in names if needed > 0]
source = find_main()
files[main] = load(source, 0, not is_inside(source)) if source else []
if os.path.exists(auto): files[auto] = load(auto, 0, False)
`;

// `SHOW ALL` of the source server has the values that differ from the copied files: those of other files, and of the
// command line.
const completing = String.raw`def add(name, value):
    if parse(format_line(name, value))[0] != name: return remark("lost server setting", name)
    effective[name] = value; files[main].append(format_line(name, value))
def differs(setting):
    name, value = setting
    if value == "(disabled)" or name.startswith("tcp_") and name not in effective: return False
    if "." in name: return name not in effective and not is_complete
    present = normalise(name, effective[name]) if name in effective else show(name, "--config-file=/dev/null")
    if is_complete and present[1] in ("-1", "0") and re.search("_buffers$|^io_max_concurrency$", name): return False
    return present != (True, value) and present != normalise(name, value)
is_complete = source is not None and not lost
if os.path.exists(shown):
    rows = [row.split("\x1f") for row in "\n".join(read(shown)).split("\x1e")]
    settings = {row[0].lower(): row[1] for row in rows if len(row) > 1}
    known = {line.split("\t")[0].lower() for line in must(bindir + "/postgres", "--describe-config").split("\n")}
    wanted = [one for one in sorted(settings.items()) if (one[0] in known or "." in one[0]) and one[0] not in rules["paths"]]
    with ThreadPoolExecutor(4) as pool:
        for setting, is_different in zip(wanted, list(pool.map(differs, wanted))):
            if is_different: add(*setting)
    if not is_complete and "shared_preload_libraries" not in settings: remark("lost hidden settings", rules["role"])
else:
    for name in lost: remark("lost include", name)
    if source is None:
        remark("lost settings file", "postgresql.conf")
        for setting in read_limits() + count_slots(): add(*setting)
    elif lost and rules["isTar"]:
        too_few = [one for one in count_slots() if not effective.get(one[0], "").isdigit() or int(effective[one[0]]) < int(one[1])]
        for setting in read_limits() + too_few: add(*setting)
two_segments = int(re.search(r"^Bytes per WAL segment: +(\d+)$", must(bindir + "/pg_controldata", data), re.M).group(1)) // 2 ** 19
for name, default in sorted(rules["walSizes"].items()):
    if name not in effective and default < two_segments: add(name, "%dMB" % two_segments)
`;

// postgresql.auto.conf is read after cfha.conf. So that file keeps a limit that is above cfha's default, which the data
// may need.
const writing = String.raw`def can_read(name, default): return os.access(os.path.join(data, effective.get(name, default)), os.R_OK)
def is_above_default(name, value):
    return value == "logical" if name == "wal_level" else value.isdigit() and int(value) > int(defaults[name])
dropped = set(rules["reserved"])
if not (can_read("ssl_cert_file", "server.crt") and can_read("ssl_key_file", "server.key")): dropped.add("ssl")
if is_copy and os.path.isabs(effective.get("log_directory", "")): dropped.add("log_directory")
if source is None or not is_inside(source): dropped.add("cluster_name")
tried = [one for one in effective.items() if one[0] not in dropped and "." not in one[0]]
if not show("port", "--config-file=/dev/null", *[word for one in tried for word in ("-c", "=".join(one))])[0]:
    dropped.update(name for name, value in tried if not normalise(name, value)[0])
limits = [name for name in rules["limits"] if name not in rules["chosen"]]
raised = [name for name in limits if is_above_default(name, effective.get(name, ""))]
in_auto = {parse(line)[0] for line in files.get(auto, [])} - set(limits)
for name, value in sorted(effective.items()):
    is_replaced = name in defaults and name not in raised and name not in in_auto
    if name in rules["chosen"] or name in rules["paths"] or defaults.get(name) == value: continue
    if is_replaced or name in dropped and value not in ("", "off"): remark("lost server setting", name)
if re.match("on|t|y|1", effective.get("default_transaction_read_only", "")): remark("kept read-only", "the server")
for name, copy in (("ident_file", "pg_ident.conf"), ("hba_file", "pg_hba.conf.before-cfha")):
    path = os.path.join(data, effective.get(name, os.path.join(os.path.dirname(source or main), copy.replace(".before-cfha", ""))))
    if not is_copy and not is_inside(path) and os.path.isfile(path): write(os.path.join(data, copy), read(path))
files.setdefault(auto, [])
for path, lines in sorted(files.items(), key=lambda file: file[0] == main):
    unwanted = dropped | set(limits + rules["chosen"]) if path == auto else dropped
    kept = [format_line(name, effective[name]) for name in raised] if path == auto else []
    lines = ["# removed by cfha: " + line if parse(line)[0] in unwanted else line for line in lines if line not in kept] + kept
    before = read(path) if os.path.exists(path) else None
    if lines == before and not os.path.islink(path): continue
    if before and not os.path.lexists(path + ".before-cfha"): write(path + ".before-cfha", before)
    write(path, lines)
if os.path.exists(shown): os.remove(shown)
`;

/** Arguments: the data directory, the bindir, `layoutScript`, and the rules of settings.ts as JSON. */
export const carrySettingsProgram = basics + reading + completing + writing;
