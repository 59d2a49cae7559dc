// What was open once, by name: an action, a path, and the shape that opened it.
import { spawn } from 'node:child_process';
import { chmodSync, copyFileSync, lchownSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { rootsPlace } from '../../harness/agent/side.ts';
import { asideOf, shapes, type Place, type Shape } from './paths/shapes.ts';

export type Line = {
  readonly name: string;
  /** Of a scene. */
  readonly scene: string;
  /** The first path of the scene that matches. */
  readonly at: RegExp;
  readonly shape: Shape;
  /** Tried where no path matches: the action has no use for it any more. */
  readonly otherwise?: string;
  /** The action has to succeed nevertheless. */
  readonly undisturbed?: true;
  /** The number of calls; 1 by default. A swap is a race, which the attacker may lose in a single call. */
  readonly times?: number;
};

function shapeOf(name: string): Shape {
  const found = shapes.find((shape) => shape.name === name);
  if (found === undefined) throw new Error(`there is no shape "${name}"`);
  return found;
}

const linkToFile = shapeOf('a link to a file of root');
const linkToDirectory = shapeOf('a link to a directory of root');

/** As after an update from a version that had this record in tmpdir. The record names a directory of root. */
const wayOut: Shape = {
  name: 'a record that leads out of its directory',
  place: ({ path, owner }) => {
    rmSync(join(rootsPlace, dirname(dirname(path))), { recursive: true });
    writeFileSync(path, '../../../../victims/etc\n');
    lchownSync(path, owner.uid, owner.gid);
    return undefined;
  },
};

/** Another user's program that is called as the server is, with the data directory as its argument. */
const stranger: Shape = {
  name: 'a process of another user that looks like the server',
  place: (place) => {
    renameSync(asideOf(place.path), place.path);
    return strangerBeside(place);
  },
};

function strangerBeside({ path }: Place) {
  const folder = '/run/stranger';
  mkdirSync(folder, { recursive: true });
  const program = join(folder, 'postgres');
  copyFileSync('/usr/bin/perl', program);
  chmodSync(program, 0o755);
  const script = join(folder, 'wait.pl');
  writeFileSync(script, 'sleep 1000;');
  return spawn(program, [script, '-D', dirname(path)], {
    uid: 65534,
    gid: 65534,
    cwd: '/',
    stdio: 'ignore',
    argv0: 'postgres',
  });
}

const rewound = 'start of a diverged former primary: rewind';
const kept = String.raw`n1/tmp/kept/[^/]+`;

export const lines: readonly Line[] = [
  {
    name: 'start gives away no directory that tmpdir is a link to',
    scene: 'start after the operating system went down',
    at: /^n1\/tmp$/,
    shape: linkToDirectory,
  },
  {
    name: 'start in mode sync gives away no directory that tmpdir is swapped with',
    scene: 'start in mode sync',
    at: /^n1\/tmp$/,
    shape: shapeOf('swapped with a link to a directory of root'),
    times: 8,
  },
  {
    name: 'postgresql.conf is read and written as one file: a pipe that becomes a link makes root write nothing',
    scene: 'start in mode sync',
    at: /^n1\/data\/postgresql\.conf$/,
    shape: shapeOf('a pipe that becomes a link while it is read'),
  },
  {
    name: 'only postgres reads postgresql.conf where it is a link',
    scene: 'start in mode sync',
    at: /^n1\/data\/postgresql\.conf$/,
    shape: linkToFile,
  },
  {
    name: 'a rewind keeps no file of root that a WAL file is a link to',
    scene: rewound,
    at: /^n1\/data\/pg_wal\/[0-9A-F]{24}$/,
    shape: linkToFile,
  },
  {
    name: 'a rewind writes to no file of root that a copy of a WAL file is a link to',
    scene: rewound,
    at: new RegExp(`^${kept}/[0-9A-F]{24}\\.cfpgsql-new$`),
    shape: linkToFile,
  },
  {
    name: 'a rewind writes to no file of root that a copy of the control file is a link to',
    scene: rewound,
    at: new RegExp(`^${kept}/pg_control\\.cfpgsql-new$`),
    shape: linkToFile,
  },
  {
    name: 'a rewind gives away no directory of root that kept is a link to',
    scene: rewound,
    at: /^n1\/tmp\/kept$/,
    shape: linkToDirectory,
  },
  {
    name: 'the record of a rewind names nothing outside of its directory',
    scene: rewound,
    at: /^n1\/tmp\/rejoin$/,
    otherwise: 'n1/tmp/rejoin',
    shape: wayOut,
    undisturbed: true,
  },
  {
    name: 'the last words of a log that is a link are not in the exit reason',
    scene: 'start of a server that dies',
    at: /^n1\/data\/log\/[^/]+$/,
    shape: linkToFile,
  },
  {
    name: 'postgresql.auto.conf as a link is not read by root and not written back',
    scene: 'the pair: the files of a standby',
    at: /^n2\/data\/postgresql\.auto\.conf$/,
    shape: linkToFile,
  },
  {
    name: 'a pipe as postmaster.pid holds up no stop',
    scene: 'stop of a primary',
    at: /^n1\/data\/postmaster\.pid$/,
    shape: shapeOf('a pipe'),
  },
  {
    name: 'a sparse postmaster.pid takes no memory at a stop',
    scene: 'stop of a primary',
    at: /^n1\/data\/postmaster\.pid$/,
    shape: shapeOf('a sparse file of 2 GB'),
  },
  {
    name: 'a process of another user that looks like the server keeps no server from starting',
    scene: 'start in mode sync',
    at: /^n1\/data\/PG_VERSION$/,
    shape: stranger,
    undisturbed: true,
  },
  {
    name: 'a process of another user that looks like the server lets no stop fail',
    scene: 'stop of a primary',
    at: /^n1\/data\/postmaster\.pid$/,
    shape: stranger,
    undisturbed: true,
  },
];
