// The Python programs that find the parts of a database in a tar file: the data directory, the WAL, the tablespaces and
// postgresql.conf. The preflight applies them to the file's list of members, and the run to the unpacked files.
import { maxStateFileBytes, stateFilePattern, unreadFilePattern } from '../state-files.ts';

// `members` has the kind (d, f, l or ?) and the link target of each path. A link to the WAL or to a tablespace leads to
// another host's path. The tar file has that directory under the same path, without its first parts.
const findParts = String.raw`import base64, os, posixpath, re, struct, subprocess, sys, tarfile
from posixpath import basename, dirname, join
members, children = {}, {}
def add(path, kind, target):
    members[path] = (kind, target)
    while path and basename(path) not in children.setdefault(dirname(path), set()):
        children[dirname(path)].add(basename(path)); path = dirname(path); members.setdefault(path, ("d", ""))
def say(text): sys.stdout.buffer.write(os.fsencode(text + "\n"))
def encode(text): return base64.b64encode(os.fsencode(text)).decode()
def find_data():
    found = [dirname(path) for path, (kind, _) in members.items() if basename(path) == "PG_VERSION" and kind == "f"]
    if not found: sys.exit("the tar contains no data directory")
    return min(found, key=lambda path: (join(path, "global") not in members, len(path)))
def find_directory(link, data, content):
    kind, target = members.get(link, ("", ""))
    if kind != "l": return link if kind == "d" else None
    parts, above = target.strip("/").split("/"), data.split("/")
    paths = [join("", *above[:m], *parts[n:]) for n in range(len(parts)) for m in range(len(above) + 1)]
    if not target.startswith("/"): paths = [posixpath.normpath(join(dirname(link), target))]
    return next((path for path in paths if path != data and any(re.match(content, name) for name in children.get(path, []))), None)
def find_parts():
    data = find_data()
    wal, links = join(data, "pg_wal"), join(data, "pg_tblspc")
    parts = {join(links, oid): find_directory(join(links, oid), data, r"PG_\d+_") for oid in children.get(links, []) if oid.isdigit()}
    parts[wal] = find_directory(wal, data, "[0-9A-F]{24}$")
    parts = {link: path for link, path in parts.items() if path is not None}
    if len(set(parts.values())) < len(parts): sys.exit("two tablespaces lead to the same directory of the tar")
    for path, (kind, target) in members.items():
        if kind == "?": sys.exit("the tar contains %s, which is neither a file nor a directory" % path)
        if kind == "l" and path not in parts and (target.startswith("/") or ".." in target.split("/")):
            sys.exit("the tar contains a link that points outside: %s -> %s. Pack that target too, or use tar --dereference" % (path, target))
    others = [dirname(path) for path in members if basename(path) == "postgresql.conf" and members[path][0] == "f"]
    return data, parts, data if data in others else others[0] if len(others) == 1 else None
`;

/**
 * Reads a tar file from standard input, and exits with the reason if it is no complete and consistent database.
 * Otherwise prints the lines of look/source/placement-facts.ts and state-files.ts.
 * Arguments: tar's option for the compression, the region's version, and `NAME:BYTES` for each other tar file of
 * `pg_basebackup --format=tar`. pg_control has the server's state at offset 16: 1 and 2 mean "shut down"
 * (pg_control.h).
 */
export const inspectTarProgram = String.raw`${findParts}compression, wanted = sys.argv[1][2:], sys.argv[2]
beside, sizes, heads = {word.split(".")[0]: int(word.split(":")[-1]) for word in sys.argv[3:]}, {}, {}
unpacker = None if compression == "no-auto-compress" else subprocess.Popen([compression, "-dc"], stdout=subprocess.PIPE)
try:
    with tarfile.open(fileobj=unpacker.stdout if unpacker else sys.stdin.buffer, mode="r|" if unpacker else "r:") as tar:
        for member in iter(tar.next, None):
            path = posixpath.normpath("/" + member.name).lstrip("/")
            add(path, "l" if member.issym() else "d" if member.isdir() else "f" if member.isfile() or member.islnk() else "?", member.linkname)
            sizes[path], tar.members = member.size, []
            if member.isfile() and (basename(path) in ("PG_VERSION", "backup_label", "tablespace_map") or re.search("${stateFilePattern}", path)):
                heads[path] = b"" if re.search("${unreadFilePattern}", path) else tar.extractfile(member).read(${maxStateFileBytes})
except tarfile.TarError as error: sys.exit("it is no complete tar file: %s" % error)
while unpacker and unpacker.stdout.read(65536): pass
if unpacker and unpacker.wait() != 0: sys.exit("%s cannot unpack it" % compression)
def head(name): return heads.get(join(data, name), b"")
data = find_data()
version = os.fsdecode(head("PG_VERSION")[:100]).split("\n")[0]
if version != wanted: sys.exit("its version is PostgreSQL " + version)
data, parts, config = find_parts()
if len(head("global/pg_control")) < 20: sys.exit("the tar lacks global/pg_control")
wal = parts.pop(join(data, "pg_wal"), None)
segments = [name for name in children.get(wal, []) if re.match("[0-9A-F]{24}$", name)]
start = re.search(r"\(file (\w{24})\)", os.fsdecode(head("backup_label")))
if start is None and (struct.unpack_from("=I", head("global/pg_control"), 16)[0] not in (1, 2) or "postmaster.pid" in children[data]):
    sys.exit("it was packed while its server ran or after a crash, and has no backup_label. Shut the server down and pack it again, or use pg_basebackup")
if start is None and not segments: sys.exit("the tar lacks the files of pg_wal")
if start and start.group(1) not in segments and "pg_wal" not in beside:
    sys.exit("the tar lacks the WAL file %s. Put pg_wal.tar beside it, or use pg_basebackup --wal-method=fetch" % start.group(1))
def measure(top): return sum(size for path, size in sizes.items() if path.startswith(top + "/"))
tablespaces = {basename(link): (measure(path), members[link][1]) for link, path in parts.items()}
for oid, location in re.findall(r"^(\d+) (.*)$", os.fsdecode(head("tablespace_map")), re.M) if start else []:
    if oid not in tablespaces and oid not in beside: sys.exit("the tar lacks the tablespace in %s. Put %s.tar beside it" % (location, oid))
    tablespaces.setdefault(oid, (beside.get(oid), location.replace("\\\\", "\\")))
say("bytes %d" % sum(sizes.values()))
for oid, (size, location) in sorted(tablespaces.items()): say("tablespace %s %d %s" % (oid, size, encode(location)))
for top in [data] if config in (None, data) else [config, data]:
    for path in [one for one in heads if one.startswith(join(top, ""))]:
        name = path[len(join(top, "")):]
        if top == data or re.match("postgresql.conf$|conf.d/", name): say("state-file %s %s" % (encode(name), encode(heads[path])))
if config is None: say("remark lost settings file\tpostgresql.conf")
`;
