// Finds out whose data a data directory has.
import { readdirSync } from 'node:fs';
import * as z from 'zod';
import { readFirstLine, readOrUndefined } from '../../lib/host/files/bounded-read.ts';
import { exists } from '../../lib/host/files/disk.ts';
import { removedLinePrefix } from '../server/data-directory.ts';
import { isRegularFile } from '../look/files.ts';
import type { Owner } from '../look/owner.ts';

/** `mount`: the directory is a mount point. `ours`: cfha created it for a region. `foreign`: it has other files. */
export const dataFactsSchema = z.union([
  z.object({ state: z.enum(['absent', 'empty', 'mount']) }).readonly(),
  z
    .object({
      state: z.literal('foreign'),
      /** PostgreSQL's major version if the directory is a data directory. */
      version: z.number().exactOptional(),
      /** Its state in pg_controldata, such as `shut down`. */
      was: z.string().exactOptional(),
    })
    .readonly(),
  z.object({ state: z.literal('ours'), region: z.string(), version: z.number(), systemId: z.string() }).readonly(),
]);
export type DataFacts = z.infer<typeof dataFactsSchema>;

export const readDataLine = (data: string, name: string): string => readFirstLine(`${data}/${name}`, 4096) ?? '';

/** Returns undefined for data of no region. An editor may have added a byte order mark or blanks. */
function readRegionName(data: string): string | undefined {
  const line = readDataLine(data, 'cfha.conf');
  if (!isRegularFile(`${data}/cfha.conf`) || line.startsWith(removedLinePrefix)) return undefined;
  return /^[^#]*# cfha region (\S*)/.exec(line)?.[1] ?? '';
}

export async function readDataFacts({ exec, read }: Owner, data: string, bindir: string): Promise<DataFacts> {
  if (read(() => readOrUndefined(() => readdirSync(data)))?.length === 0) return { state: 'empty' };
  const readControlField = async (label: string): Promise<string> => {
    const argv = [`${bindir}/pg_controldata`, '-D', data] as const;
    const { stdout } = await exec({ argv, timeoutMs: 20_000, maxOutputChars: 65_536 });
    return new RegExp(`^Database ${label}: *(.*)$`, 'm').exec(stdout)?.[1] ?? '';
  };
  const written = read(() => readDataLine(data, 'PG_VERSION'));
  const version = /^[\d.]{1,8}$/.test(written) ? Number.parseFloat(`0${written}`) : 0;
  const region = written === '' ? undefined : read(() => readRegionName(data));
  if (region !== undefined)
    return { state: 'ours', version, systemId: await readControlField('system identifier'), region };
  const was = read(() => exists(`${data}/postmaster.pid`)) ? 'running' : await readControlField('cluster state');
  return { state: 'foreign', version, was };
}
