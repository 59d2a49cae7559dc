import { describe, expect, it } from '@jest/globals';
import { pathsIn, programsOfRoot } from '../../suites/hostile/paths/trace.ts';

const paths = (...lines: readonly string[]) => [...pathsIn(lines)];

describe('the paths of a trace', () => {
  it('are absolute, or below the directory of the descriptor', () => {
    expect(
      paths(
        '7 openat(AT_FDCWD</>, "etc/a b", O_RDONLY) = 3</etc/a b>',
        '7 newfstatat(4</srv/data>, "x", {st_mode=S_IFREG}, 0) = 0',
        '7 rename("/tmp/a", "/tmp/b") = 0',
      ),
    ).toEqual(['/etc/a b', '/srv/data/x', '/tmp/a', '/tmp/b']);
  });

  it('are none of arguments, and none of what a link leads to', () => {
    expect(
      paths(
        '7 execve("/bin/sh", ["sh", "-c", "/no/path"], 0x7 /* 3 vars */) = 0',
        '7 readlink("/proc/self/exe", "/usr/bin/node", 4096) = 13',
      ),
    ).toEqual(['/bin/sh', '/proc/self/exe']);
  });

  it('are without those that PostgreSQL’s own programs and their children touch', () => {
    expect(
      paths(
        '7 clone(child_stack=NULL, flags=SIGCHLD) = 8',
        '8 execve("/usr/lib/postgresql/15/bin/postgres", ["postgres"], 0x7) = 0',
        '8 clone(child_stack=NULL, flags=SIGCHLD) = 9',
        '9 openat(AT_FDCWD</data>, "base/1/2", O_RDWR) = 3',
        '7 unlink("/data/PGSQL.lock") = 0',
      ),
    ).toEqual(['/data/PGSQL.lock']);
  });
});

describe('a program of PostgreSQL’s', () => {
  const become = '8 setuid(112) = 0';
  const runs = '9 execve("/pg/bin/postgres", ["postgres"], 0x7) = 0';

  it('is the server user’s below a process that has become that user, even if its child is seen first', () => {
    const forks = ['8 vfork( <unfinished ...>', runs, '8 <... vfork resumed>) = 9'];
    expect(programsOfRoot([become, ...forks], '/pg/bin')).toEqual([]);
    expect(programsOfRoot(forks, '/pg/bin')).toEqual(['/pg/bin/postgres']);
  });
});
