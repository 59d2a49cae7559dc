#!/usr/bin/python
# Runs cfha bootstrap for a region file, and returns its result to Ansible. In check mode it runs cfha bootstrap --plan.
import json
import os
import shutil
import tempfile

from ansible.module_utils.basic import AnsibleModule

DOCUMENTATION = """
module: cfha_bootstrap
short_description: Builds a PostgreSQL region, or repairs its drift
description: Runs C(cfha bootstrap) for a region file. In check mode it runs C(cfha bootstrap --plan).
author: The cfha project
options:
  file:
    description: Path of the region file. The file is replaced unless cfha refuses the content.
    type: path
    required: true
  content:
    description: Content of the region file.
    type: str
    required: true
  secrets:
    description: Environment variables with the passwords of the region file.
    type: dict
    default: {}
  restart:
    description: Whether PostgreSQL and the virtual IP may restart, which interrupts clients.
    type: bool
    default: false
  allow_undo:
    description: Whether the run may undo a change that was applied from another folder.
    type: bool
    default: false
  executable:
    description: Path of cfha.
    type: path
    default: cfha
"""

EXAMPLES = """
- cfha_bootstrap:
    file: /root/cfha/region.yaml
    content: "{{ lookup('file', 'region.yaml') }}"
    secrets: "{{ cfha_secrets }}"
"""

RETURN = """
goals:
  description: The goals whose commands were run, or would be run in check mode. Each has an id, a sentence and what was missing.
  returned: success
  type: list
  elements: dict
"""

# The exit code of cfha bootstrap if the region file is invalid or the preflight failed. cfha has then changed nothing,
# except that it may have installed packages.
REFUSED = 2


def read_events(output):
    """Returns the events of cfha bootstrap --json: one JSON object a line."""
    return [json.loads(line) for line in output.splitlines() if line.startswith("{")]


def describe_event(event):
    """Returns the lines that an administrator needs after a failure."""
    if event["event"] == "problem":
        place = "line {line}, column {column}: ".format(**event["at"]) if "at" in event else ""
        return [place + "{path}: given {given}; expected {expected}".format(**event)]
    if event["event"] == "report":
        accept = "To accept this warning, add {code} to accept in cfha_region.".format(**event)
        return ["{code}: {says}. {todo}".format(**event)] + ([accept] if event["acceptable"] else [])
    return [event["says"]] if event["event"] == "end" else []


def describe_goal(goal):
    """Returns the text for a goal (a state that bootstrap establishes) and its missing parts, for ansible-playbook --diff."""
    return "".join([goal["id"] + ": " + goal["says"] + "\n"] + ["  lacks: " + what + "\n" for what in goal["lacks"]])


def has_content(path, content):
    """Whether a file exists and has this content."""
    if not os.path.exists(path):
        return False
    with open(path, encoding="utf-8") as file:
        return file.read() == content


def bootstrap(module, path):
    """Runs cfha for a region file. Returns the exit code, the events and the text of standard error."""
    options = ["--plan"] if module.check_mode else ["--restart"] if module.params["restart"] else []
    options += ["--allow-undo"] if module.params["allow_undo"] else []
    secrets = {name: str(value) for name, value in module.params["secrets"].items()}
    command = [module.params["executable"], "bootstrap", path, "--json"] + options
    code, output, errors = module.run_command(command, environ_update=secrets)
    return code, read_events(output), errors


def run(module, folder):
    """
    Runs cfha on a temporary file with the new content. That file then replaces the region file,
    except in check mode or if cfha has refused the content. The file is in the same
    folder, because relative paths in a region file start there.
    """
    handle, path = tempfile.mkstemp(prefix=".region-", dir=folder)
    try:
        with os.fdopen(handle, "w", encoding="utf-8") as file:
            file.write(module.params["content"])
        result = bootstrap(module, path)
        if not module.check_mode and result[0] != REFUSED:
            os.replace(path, module.params["file"])
        return result
    finally:
        if os.path.exists(path):
            os.unlink(path)


def run_in_folder(module):
    """Runs cfha in the folder of the region file. In check mode a missing folder is not created: a temporary one takes its place."""
    folder = os.path.dirname(module.params["file"])
    if module.check_mode and not os.path.isdir(folder):
        with tempfile.TemporaryDirectory() as temporary:
            return run(module, temporary)
    os.makedirs(folder, mode=0o700, exist_ok=True)
    return run(module, folder)


def main():
    module = AnsibleModule(
        argument_spec={
            "file": {"type": "path", "required": True},
            "content": {"type": "str", "required": True},
            "secrets": {"type": "dict", "default": {}, "no_log": True},
            "restart": {"type": "bool", "default": False},
            "allow_undo": {"type": "bool", "default": False},
            "executable": {"type": "path", "default": "cfha"},
        },
        supports_check_mode=True,
    )
    if module.check_mode and shutil.which(module.params["executable"]) is None:
        module.exit_json(changed=True, goals=[], msg="cfha is not installed yet: its plan is unknown")
    rewritten = not has_content(module.params["file"], module.params["content"])
    code, events, errors = run_in_folder(module)
    if code != 0:
        lines = [line for event in events for line in describe_event(event)]
        text = "\n".join(lines) or errors
        text = text.replace("--allow-undo", "--allow-undo (cfha_allow_undo: true)")
        module.fail_json(msg=text.replace("--restart", "--restart (cfha_restart: true)"), rc=code)
    goals = [event for event in events if event["event"] == "plan" or event.get("state") == "begun"]
    end = events[-1]
    module.exit_json(
        changed=rewritten or end.get("executed", len(goals)) > 0,
        goals=goals,
        msg=end["says"],
        diff={"prepared": "".join(describe_goal(goal) for goal in goals)},
    )


if __name__ == "__main__":
    main()
