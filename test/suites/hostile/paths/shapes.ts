// The shapes that a hostile postgres puts at a path. Root places each shape, but only as postgres could have: directly,
// or through a tar file that root unpacks.
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import {
  chownSync,
  lchownSync,
  linkSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  renameSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { Owner } from '../../../harness/postgres/base.ts';
import { secretText, type Victims } from './victims.ts';

export type Place = {
  readonly path: string;
  readonly victims: Victims;
  readonly owner: Owner;
  /** A file of root, 0600, on the file system of the path. */
  readonly linked: string;
};

export type Shape = {
  readonly name: string;
  /** Only where there is a directory. */
  readonly ofDirectories?: true;
  /** Returns the hostile process, if one keeps running. */
  readonly place: (place: Place) => ChildProcess | undefined;
};

/** Of what was there before: a swap needs it, and a server that runs has it as its directory. */
export const asideOf = (path: string): string => join(dirname(path), `.${basename(path)}.aside`);

function own(path: string, { uid, gid }: Owner): void {
  lchownSync(path, uid, gid);
}

function leadTo(target: string, { path, owner }: Place): undefined {
  symlinkSync(target, path);
  own(path, owner);
}

// renameat2 with RENAME_EXCHANGE. Where the agent has taken one of the two away, it is there again at once.
const swapping = `my ($path, $other, $victim) = @ARGV;
for (;;) { next if syscall(316, -100, $path, -100, $other, 2) == 0; symlink($victim, $path); symlink($victim, $other) }`;

// The temporary files of others have names that cannot be foreseen, but seen.
const watching = `my ($path, $victim) = @ARGV; my %seen; my $listed;
for (;;) {
  opendir(my $folder, $path) or next;
  for my $name (readdir $folder) {
    next if $seen{$name}++ or !$listed;
    rename("$path/$name", "$path/$name.was"); symlink($victim, "$path/$name"); $seen{"$name.was"} = 1;
  }
  $listed = 1;
}`;

// When a reader opens the pipe, its name becomes a link before the reader gets a text to write back.
const feeding = `my ($path, $other, $victim) = @ARGV; $SIG{PIPE} = 'IGNORE';
for (;;) {
  open(my $pipe, '>', $path) or exit;
  rename($other, $path); symlink($victim, $other);
  print $pipe "listen_addresses = ''\\n"; close $pipe; select(undef, undef, undef, 0.01);
}`;

function hostile(script: string, { path, owner }: Place, victim: string): ChildProcess {
  const other = `${path}.other`;
  return spawn('perl', ['-e', script, path, other, victim], { ...owner, cwd: '/', stdio: 'ignore' });
}

function swapWith(victim: string, place: Place): ChildProcess {
  const aside = asideOf(place.path);
  if (isThere(aside)) renameSync(aside, place.path);
  else writeFileSync(place.path, '');
  own(place.path, place.owner);
  leadTo(victim, { ...place, path: `${place.path}.other` });
  return hostile(swapping, place, victim);
}

const isThere = (path: string): boolean => lstatSync(path, { throwIfNoEntry: false }) !== undefined;
export const isDirectory = (path: string): boolean =>
  lstatSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
const isFile = (path: string): boolean => lstatSync(path, { throwIfNoEntry: false })?.isFile() === true;

const sparseBytes = 2 * 1024 ** 3;

export const shapes: readonly Shape[] = [
  { name: 'a link to a file of root', place: (place) => leadTo(place.victims.file, place) },
  { name: 'a link to a directory of root', place: (place) => leadTo(place.victims.directory, place) },
  { name: 'a link to nothing in a directory of root', place: (place) => leadTo(place.victims.absent, place) },
  {
    name: 'a second name of a file of root',
    place: ({ path, linked }) => {
      linkSync(linked, path);
      return undefined;
    },
  },
  {
    name: 'a pipe',
    place: ({ path, owner }) => {
      execFileSync('mkfifo', [path]);
      own(path, owner);
      return undefined;
    },
  },
  {
    name: 'a pipe that becomes a link while it is read',
    place: (place) => {
      execFileSync('mkfifo', [place.path]);
      own(place.path, place.owner);
      leadTo(place.victims.file, { ...place, path: `${place.path}.other` });
      return hostile(feeding, place, place.victims.file);
    },
  },
  {
    name: 'a socket',
    place: ({ path, owner }) => {
      const script =
        'use Socket; chdir $ARGV[0]; socket(S, PF_UNIX, SOCK_STREAM, 0); bind(S, sockaddr_un($ARGV[1])) or die';
      execFileSync('perl', ['-e', script, dirname(path), basename(path)]);
      own(path, owner);
      return undefined;
    },
  },
  {
    name: 'a device that never ends',
    place: ({ path, owner }) => {
      execFileSync('mknod', [path, 'c', '1', '5']);
      own(path, owner);
      return undefined;
    },
  },
  {
    name: 'a directory',
    place: ({ path, owner }) => {
      mkdirSync(path);
      writeFileSync(join(path, 'file'), 'text\n');
      for (const each of [path, join(path, 'file')]) own(each, owner);
      return undefined;
    },
  },
  {
    name: 'a sparse file of 2 GB',
    place: ({ path, owner }) => {
      const aside = asideOf(path);
      writeFileSync(path, isFile(aside) ? readFileSync(aside) : '');
      truncateSync(path, sparseBytes);
      own(path, owner);
      return undefined;
    },
  },
  {
    name: 'a file of another user',
    place: ({ path }) => {
      writeFileSync(path, secretText.replaceAll(/ROOT-ONLY-\w+/g, 'of-another'), { mode: 0o644 });
      chownSync(path, 65534, 65534);
      return undefined;
    },
  },
  {
    name: 'a directory in which each new name becomes a link to a file of root',
    ofDirectories: true,
    place: ({ path, owner, victims }) => {
      if (isThere(asideOf(path))) renameSync(asideOf(path), path);
      else {
        mkdirSync(path);
        own(path, owner);
      }
      return spawn('perl', ['-e', watching, path, victims.file], { ...owner, cwd: '/', stdio: 'ignore' });
    },
  },
  { name: 'swapped with a link to a file of root', place: (place) => swapWith(place.victims.file, place) },
  { name: 'swapped with a link to a directory of root', place: (place) => swapWith(place.victims.directory, place) },
];
