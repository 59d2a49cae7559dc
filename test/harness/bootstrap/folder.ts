// An administrator's folder on the administrator's host: a region file with its secrets beside it.
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { parseDocument } from 'yaml';
import type { Stage } from '../region/stage.ts';
import { expect, untilFits } from '../waiting.ts';

/** `text`: both outputs. */
export type Printed = Readonly<{ code: number; stdout: string; text: string }>;

export type Folder = Readonly<{
  path: string;
  /** The region file. */
  file: string;
  /** Sets keys of the region file, such as `postgres.settings.work_mem`. Undefined removes a key. */
  set: (values: Readonly<Record<string, unknown>>) => void;
  /** Writes a secret, such as `cloudforms.password`. */
  write: (name: string, text: string) => void;
  /** Replaces the folder of another administrator with a copy of this one. */
  copyFor: (owner: string) => Folder;
  /**
   * The call of a line such as `apply region.yaml --yes`, in this folder and under its owner's name. `more`: words with
   * spaces.
   */
  formatCall: (line: string, ...more: readonly string[]) => readonly string[];
  /** Runs that call, and prints it with its output. */
  cfha: (line: string, ...more: readonly string[]) => Promise<Printed>;
  /** The same; returns both outputs, and throws for another exit code. Waits if a scheduled job is in the way. */
  expectExit: (code: number, line: string, ...more: readonly string[]) => Promise<string>;
}>;

/** The timers of the nodes follow the real clock, so any test can meet their jobs. */
const jobRuns = /\(pid \d+, since \S+\) runs on this node\. Wait for it/;

/** Replaces the owner's folder with one that has the stage's region file and passwords. */
export function createFolder(stage: Stage, owner: string): Folder {
  const { region } = stage;
  const folder = openEmptyFolder(stage, owner);
  writeFileSync(folder.file, region.text.replaceAll(`${region.folder}/`, ''));
  for (const { file, secret } of Object.values(region.passwords)) folder.write(basename(file), secret);
  return folder;
}

function openEmptyFolder(stage: Stage, owner: string): Folder {
  const folder = openFolder(stage, owner);
  rmSync(folder.path, { recursive: true, force: true });
  mkdirSync(folder.path, { recursive: true, mode: 0o700 });
  return folder;
}

export function openFolder(stage: Stage, owner: string): Folder {
  const path = join(stage.region.folder, owner);
  const folder: Folder = {
    path,
    file: join(path, 'region.yaml'),
    set: (values) => setKeys(folder.file, values),
    write: (name, text) => writeFileSync(join(path, name), `${text}\n`, { mode: 0o600 }),
    copyFor: (colleague) => {
      const copy = openEmptyFolder(stage, colleague);
      cpSync(path, copy.path, { recursive: true });
      return copy;
    },
    formatCall: (line, ...more) => ['env', '-C', path, `SUDO_USER=${owner}`, stage.cfha, ...line.split(' '), ...more],
    cfha: async (...words) => {
      const { code, stdout, stderr } = await stage.on('admin', folder.formatCall(...words));
      stage.say(`${owner}$ cfha ${words.join(' ')} (exit code ${code})\n${stdout}${stderr}`.trim());
      return { code, stdout, text: stdout + stderr };
    },
    expectExit: async (wanted, ...words) => {
      const isAnswered = ({ code, text }: Printed): boolean => code === wanted || !jobRuns.test(text);
      const { code, text } = await untilFits('the scheduled job ends', () => folder.cfha(...words), isAnswered);
      expect(code === wanted, `cfha ${words.join(' ')}: exit code ${code}, not ${wanted}`);
      return text;
    },
  };
  return folder;
}

function setKeys(file: string, values: Readonly<Record<string, unknown>>): void {
  const document = parseDocument(readFileSync(file, 'utf8'));
  for (const [key, value] of Object.entries(values)) {
    const path = key.split('.');
    if (value !== undefined) document.setIn(path, document.createNode(value));
    else if (document.hasIn(path)) document.deleteIn(path);
  }
  writeFileSync(file, String(document));
}
