// The error that ends the reading of a YAML text.
import { formatLimit, type Limit } from '../../limits.ts';

/** The keys and list indexes that lead to a value, such as `['postgres', 'clients', 0]`. */
export type KeyPath = readonly (string | number)[];

/** What is wrong with a YAML text. `given` quotes nothing of the text, because any part of it may be a password. */
export type Fault = Readonly<{ given: string; expected: string }>;

export class YamlRefusal extends Error {
  readonly fault: Fault;
  readonly offset: number;
  readonly path: KeyPath;

  constructor(fault: Fault, offset = 0, path: KeyPath = []) {
    super(fault.given);
    this.fault = fault;
    this.offset = offset;
    this.path = path;
  }
}

export function describeExcess(given: string, limit: Limit): Fault {
  return { given, expected: `at most ${formatLimit(limit)}` };
}
