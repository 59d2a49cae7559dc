// Lets cfha read the output of programs that SELinux confines. Node.js gives a child sockets as its output. The policy
// lets a daemon use the pipes of Pacemaker's agents, but not their sockets, so the kernel replaces those by /dev/null
// (selinux-policy, init.te).
import { existsSync } from 'node:fs';
import type { Argv } from '../processes/exec.ts';

/** The programs that enter the domain postgresql_t. A monitor runs none of them. */
const confinedProgram = /^\/.*\/(?:pg_ctl|postgres|postmaster|initdb)$/;

/** Under Pacemaker, `nft` and `ip` enter domains of their own too; in cfha's services they do not. */
const isConfinedUnderPacemaker = ([program]: Argv): boolean =>
  ['nft', 'ip'].includes(program) && process.env['OCF_RESOURCE_INSTANCE'] !== undefined;

/** These enter domains of their own even from an administrator's login (selinux-policy, unconfineduser.te). */
const labellingPrograms = ['semanage', 'restorecon'];

export function needsPipes(argv: Argv): boolean {
  const isConfined =
    argv.some((word) => confinedProgram.test(word)) ||
    labellingPrograms.includes(argv[0]) ||
    isConfinedUnderPacemaker(argv);
  return isConfined && existsSync('/sys/fs/selinux/enforce');
}

// The script moves the descriptors of the pipes. A redirection to their paths in /dev/fd would work too, but SELinux
// logs it as a denied creation of a file.
// shellcheck disable=SC3001,SC3057 -- bash runs it
const throughPipesScript = `run() { exec "\${@:3}" 1>&"\${1##*/}"- 2>&"\${2##*/}"-; }
run >(exec cat) >(exec cat >&2) "$@"`;

/**
 * Returns a command line whose program writes to pipes. The program keeps its pid and its exit code; its output may
 * arrive after its end.
 */
export function throughPipesArgv(argv: Argv): Argv {
  return ['bash', '--norc', '-c', throughPipesScript, 'cfha-pipes', ...argv];
}
