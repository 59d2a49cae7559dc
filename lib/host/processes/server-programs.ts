// Prevents root from running PostgreSQL's programs with root's rights. These programs read files that another user can
// write, and some of the programs run commands from those files.
import { basename } from 'node:path';
import type { Argv, Command } from './exec.ts';

const serverProgramNames = new Set([
  'postgres',
  'postmaster',
  'initdb',
  'pg_ctl',
  'pg_controldata',
  'pg_resetwal',
  'pg_waldump',
  'pg_rewind',
  'pg_checksums',
  'pg_basebackup',
  'pg_receivewal',
  'pg_verifybackup',
  'pg_isready',
  'pg_config',
  'psql',
]);

/**
 * The name ($0) of the shell program that changes to the service user in a private root
 * (lib/postgres/second-server/confinement.ts).
 */
export const confinementName = 'cfha-confine';

/**
 * These programs run none of their arguments. Their paths may have any name: /srv/postgres, /dev/data/postgres, or the
 * server's own file, whose SELinux type is read.
 */
const fileTools = new Set([
  'cat',
  'chcon',
  'chmod',
  'chown',
  'cmp',
  'cp',
  'du',
  'ls',
  'mkdir',
  'realpath',
  'rm',
  'stat',
  'sync',
  'test',
  'blkid',
  'blockdev',
  'findfs',
  'findmnt',
  'lsblk',
  'mkfs.ext4',
  'mkfs.xfs',
  'mount',
  'umount',
  'wipefs',
  'dpkg-query',
  'matchpathcon',
  'restorecon',
  'rpm',
  'sbd',
  'vgcreate',
]);

const isServerProgram = (word: string): boolean => word.startsWith('/') && serverProgramNames.has(basename(word));

function findServerProgram(argv: Argv): number {
  const program = argv[0] === 'timeout' ? argv[argv.findIndex((word) => /^\d+$/.test(word)) + 1] : argv[0];
  return fileTools.has(program ?? '') ? -1 : argv.findIndex(isServerProgram);
}

function changesUser(word: string, next: string | undefined): boolean {
  const name = basename(word);
  return name === 'setpriv' ? /^--reuid=[1-9]/.test(next ?? '') : ['runuser', confinementName].includes(name);
}

/**
 * Throws if root would run a program of PostgreSQL with its own rights. Use `execAs`, which runs it as the service
 * user.
 */
export function refuseServerProgramAsRoot({ argv, as }: Pick<Command, 'argv' | 'as'>): void {
  if (process.geteuid?.() !== 0 || (as !== undefined && as.uid !== 0)) return;
  const at = findServerProgram(argv);
  // runuser need not be the first word. A wrapper may precede it, such as the program that protects a postmaster from
  // the OOM killer.
  if (at < 0 || argv.slice(0, at).some((word, n) => changesUser(word, argv[n + 1]))) return;
  throw new Error(`root does not run ${argv[at] ?? ''}: this program must run as the service user`);
}
