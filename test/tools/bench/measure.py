# Runs on a node: calls programs in turn, in the order given, and reports wall and CPU time of each call as JSON.
# In:  {"rounds": 20, "programs": {"ours": {"argv": [...], "env": {...}}, ...}, "cgroup": path or null}
# The CPU time that the cgroup uses during a call counts for that call.
# Out: {"ours": [{"wall": s, "cpu": s, "code": n}, ...], ...}
import json, os, sys, time

task = json.load(sys.stdin)
null = os.open("/dev/null", os.O_RDWR)
streams = [(os.POSIX_SPAWN_DUP2, null, fd) for fd in (0, 1, 2)]


def read_cgroup_seconds():
    if not task.get("cgroup"):
        return 0
    with open(task["cgroup"] + "/cpu.stat") as stat:
        return int(dict(line.split() for line in stat)["usage_usec"]) / 1e6


def call(program):
    before = read_cgroup_seconds()
    start = time.monotonic()
    pid = os.posix_spawn(program["argv"][0], program["argv"], program["env"], file_actions=streams)
    _, status, used = os.wait4(pid, 0)  # used: also by all descendants that were waited for
    wall = time.monotonic() - start
    cpu = used.ru_utime + used.ru_stime + read_cgroup_seconds() - before
    return {"wall": wall, "cpu": cpu, "code": os.waitstatus_to_exitcode(status)}


os.chdir("/var/lib/pacemaker/cores")  # as Pacemaker does
results = {name: [] for name in task["programs"]}
for program in task["programs"].values():
    call(program)  # not counted: fills the caches
for _ in range(task["rounds"]):
    for name, program in task["programs"].items():
        results[name].append(call(program))
json.dump(results, sys.stdout)
