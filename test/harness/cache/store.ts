// Values by the hash of their sources, kept from one run to the next.
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { resultsFolder } from '../checkout.ts';

const pathOf = (name: string): string => join(resultsFolder, `${name}.json`);

export function readStore<T>(name: string): ReadonlyMap<string, T> {
  return new Map(existsSync(pathOf(name)) ? (JSON.parse(readFileSync(pathOf(name), 'utf8')) as [string, T][]) : []);
}

/** Replaces all values of a store. */
export function writeStore(name: string, values: Iterable<readonly [hash: string, value: unknown]>): void {
  const temporary = `${pathOf(name)}.${process.pid}`;
  mkdirSync(resultsFolder, { recursive: true });
  writeFileSync(temporary, JSON.stringify([...values]));
  renameSync(temporary, pathOf(name));
}
