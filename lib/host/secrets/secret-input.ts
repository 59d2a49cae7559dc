// Reads secrets from the environment of this process, from a command, or from the terminal.
import { spawnSync } from 'node:child_process';
import { closeSync, openSync, readSync, writeSync } from 'node:fs';
import { isatty } from 'node:tty';
import { getOwn } from '../../own-property.ts';
import { readOrUndefined } from '../files/bounded-read.ts';
import { getErrorCode } from '../system-error.ts';

export type SecretInput = {
  readonly fromEnvironment: (name: string) => string | undefined;
  /** Prompts for a secret at the terminal, with echo off. Returns undefined without a terminal, and after Ctrl-C. */
  readonly ask: (question: string) => string | undefined;
  /** Returns the output of a shell command. Undefined for a caller that needs no secret. */
  readonly run?: (command: string, folder: string) => { readonly text: string } | { readonly problem: string };
};

const secretsFromEnvironment = new Map<string, string>();

/**
 * Returns the value of an environment variable. The variable is removed from the environment, so that child processes
 * do not inherit it.
 */
function moveSecretFromEnvironment(name: string): string | undefined {
  const value = getOwn(process.env, name);
  if (value !== undefined) secretsFromEnvironment.set(name, value);
  Reflect.deleteProperty(process.env, name);
  return secretsFromEnvironment.get(name);
}

/**
 * Removes each variable that a key `env` of a parsed file names, so that ssh does not inherit a secret that the command
 * never reads.
 */
export function withholdSecretVariables(file: unknown): void {
  if (typeof file !== 'object' || file === null) return;
  if ('env' in file && typeof file.env === 'string') moveSecretFromEnvironment(file.env);
  for (const value of Object.values(file)) withholdSecretVariables(value);
}

/** Ctrl-C and Ctrl-D. */
const interruptKeys = ['\u0003', '\u0004'];
/** Ctrl-U. */
const eraseLineKey = '\u0015';
const eraseKeys = ['\u007f', '\b'];

// Reads /dev/tty, because standard input may be a pipe. The function reads byte by byte, without the terminal's line
// editing. Otherwise Ctrl-C would send a signal, and Node.js would handle the signal only after the line is complete.
function askForSecret(question: string): string | undefined {
  const terminal = readOrUndefined(() => openSync('/dev/tty', 'r+'));
  if (terminal === undefined) return undefined;
  const stty = (...args: string[]) =>
    spawnSync('stty', ['-F', '/dev/tty', ...args], { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] });
  const before = stty('-g').stdout.trim();
  try {
    stty('-echo', '-icanon', '-isig', 'min', '1', 'time', '0');
    writeSync(terminal, `${question}: `);
    return readTypedLine(() => {
      const byte = Buffer.alloc(1);
      return readSync(terminal, byte, 0, 1, null) === 0 ? undefined : byte;
    });
  } finally {
    if (before !== '') stty(before);
    writeSync(terminal, '\n');
    closeSync(terminal);
  }
}

/** Returns the line that an administrator types; undefined after Ctrl-C. */
export function readTypedLine(next: () => Buffer | undefined): string | undefined {
  let line = Buffer.alloc(0);
  for (let byte = next(); byte !== undefined; byte = next()) {
    const key = byte.toString('latin1');
    if (interruptKeys.includes(key)) return undefined;
    if (key === '\n' || key === '\r') return line.toString('utf8');
    if (key === eraseLineKey) line = Buffer.alloc(0);
    else line = eraseKeys.includes(key) ? removeLastCharacter(line) : Buffer.concat([line, byte]);
  }
  return undefined;
}

function removeLastCharacter(line: Buffer): Buffer<ArrayBuffer> {
  return Buffer.from(Array.from(line.toString('utf8')).slice(0, -1).join(''));
}

const commandSeconds = 120;

/**
 * The command gets the administrator's environment and standard error, because the client of a vault may need a login.
 */
function runSecretCommand(command: string, cwd: string): { text: string } | { problem: string } {
  const { error, status, signal, stdout } = spawnSync('/bin/sh', ['-c', command], {
    cwd,
    encoding: 'utf8',
    stdio: [isatty(0) ? 'inherit' : 'ignore', 'pipe', 'inherit'],
    timeout: commandSeconds * 1000,
    killSignal: 'SIGKILL',
  });
  if (getErrorCode(error ?? {}) === 'ETIMEDOUT') return { problem: `has not ended within ${commandSeconds} s` };
  if (error !== undefined) return { problem: `has failed (${error.message})` };
  return status === 0 ? { text: stdout } : { problem: `has ended with ${signal ?? `exit code ${String(status)}`}` };
}

export const secretInput: SecretInput = {
  fromEnvironment: moveSecretFromEnvironment,
  ask: askForSecret,
  run: runSecretCommand,
};
