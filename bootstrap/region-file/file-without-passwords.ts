// Reads a region file for a command that needs no password. No environment variable is read, and no password prompt appears.
import { dirname, resolve } from 'node:path';
import { readSmallFile } from '../../lib/host/files/transfer.ts';
import type { Output } from '../../lib/host/terminal.ts';
import { createPrinter } from '../apply/printer.ts';
import { parseRegionFile, type RegionFile } from './region-file.ts';

const dummySecretInput = { fromEnvironment: () => 'not used', ask: () => 'not used' };

/** Returns the parsed region file. If the file is unreadable or invalid, prints its problems and returns undefined. */
export function readRegionFileWithoutPasswords(
  file: string,
  output: Output,
): Omit<RegionFile, 'passwords'> | undefined {
  const text = readSmallFile(resolve(file));
  if ('problem' in text) {
    output.err(`cfha: ${file} ${text.problem}\n`);
    return undefined;
  }
  const read = parseRegionFile(text.text, dirname(resolve(file)), dummySecretInput);
  if (!('problems' in read)) return read;
  createPrinter({ ...output, json: false }).problems(file, read.problems);
  return undefined;
}
