// Applies the rule for later versions of PostgreSQL (versions.ts) to a data directory.
import { readFirstLine } from '../host/files/bounded-read.ts';
import type { Exec } from '../host/processes/exec.ts';
import { findVersionRefusal } from './versions.ts';

type OwnedData = { readonly data: string; readonly user: string };

/** For a process of the service user. */
export function readVersionRefusal(data: string): string | undefined {
  return findVersionRefusal(Number(readFirstLine(`${data}/PG_VERSION`, 16)));
}

/** For root, on any host. Missing data and a hanging disk cause no refusal, because commands must work then. */
export async function askVersionRefusal(exec: Exec, { data, user }: OwnedData): Promise<string | undefined> {
  const argv = ['runuser', '-u', user, '--', 'head', '-c', '3', `${data}/PG_VERSION`] as const;
  return findVersionRefusal(Number((await exec({ argv, timeoutMs: 3000 })).stdout));
}
