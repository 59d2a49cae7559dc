// Makes Pacemaker's controllers forget a node. A controller that remembers a node puts it back into the CIB at the next
// change of the membership. A new node with the same id or name then cannot join.
import type { Command } from '../../engine/goal.ts';
import { listNodeNames } from '../../engine/requirements.ts';
import type { StepContext } from './step.ts';

// `crm_node --remove` of Pacemaker 2.0.5 to 2.1.6 disconnects before the controller has read its request (ClusterLabs
// T681). This program sends the same request through Pacemaker's public library, and stays connected until the node is
// gone. Pacemaker 3 needs only time.
const formatPurgeProgram = (node: string): string => `import ctypes, subprocess, sys, time
node = ${JSON.stringify(node)}
def is_known():
    lines = subprocess.check_output(['crm_node', '--list']).decode().lower().splitlines()
    return any(line.split()[1:2] == [node.lower()] for line in lines)
def remove():
    subprocess.check_call(['crm_node', '--force', '--remove', node])
def wait():
    limit = time.monotonic() + 60
    while is_known():
        if time.monotonic() > limit:
            sys.exit('Pacemaker still knows ' + node)
        time.sleep(0.5)
def purge():
    library, api, controller, synchronous = ctypes.CDLL('libcrmcommon.so.34'), ctypes.c_void_p(), 2, 2
    if (library.pcmk_new_ipc_api(ctypes.byref(api), controller) or library.pcmk_connect_ipc(api, synchronous)
            or library.pcmk_ipc_purge_node(api, node.encode(), 0)):
        sys.exit('the controller of Pacemaker does not answer')
    wait()
    library.pcmk_free_ipc_api(api)
if is_known():
    remove()
    time.sleep(1)
if is_known():
    if subprocess.check_output(['crm_node', '--version']).startswith(b'Pacemaker 2.'):
        purge()
    else:
        wait()
    remove()
`;

/**
 * Runs a Python program from standard input. Every node has Python, because pcs needs it; on EL 8 Python may be in
 * /usr/libexec.
 */
const runPythonArgv = ['sh', '-c', 'exec "$(command -v python3 || echo /usr/libexec/platform-python)" -'] as const;

export function listPurgeCommands({ node, others }: StepContext): Command[] {
  const input = formatPurgeProgram(node);
  return listNodeNames(others).map((on) => ({
    on,
    summary: `make Pacemaker forget ${node}`,
    run: runPythonArgv,
    input,
  }));
}
