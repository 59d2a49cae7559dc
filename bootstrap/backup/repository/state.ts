// Reads whether a node can open a repository, and whose backups it has. Source: pgBackRest src/command/info/info.c.
import * as z from 'zod';
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import { parseJson } from '../../../lib/json.ts';

/**
 * `empty`: the repository lacks the stanza. `locked`: the key does not decrypt it. `systemId`: of the database that
 * archives there.
 */
export type RepositoryState =
  | { readonly state: 'empty' | 'locked' }
  | { readonly state: 'unreadable'; readonly because: string }
  | { readonly state: 'used'; readonly systemId: string; readonly hasBackup: boolean };

const infoSchema = z.tuple([
  z.object({
    repo: z.tuple([z.object({ status: z.object({ code: z.number(), message: z.string() }) })]),
    db: z.array(z.object({ id: z.number(), 'system-id': z.string().regex(/^\d+$/) })),
    backup: z.array(z.object({ database: z.object({ id: z.number() }) })),
  }),
]);

const noStanzaCodes = [1, 3];

/** `output`: what `pgbackrest info` has printed, or the error of an earlier step. */
export function parseRepositoryState(output = ''): RepositoryState {
  // A system identifier has 64 bits, more than a number of JavaScript.
  const json = output.replaceAll(/(?<="system-id":)\d+/g, '"$&"');
  // An error can quote wrongly decrypted bytes, whose control characters pgBackRest does not escape.
  const parsed = infoSchema.safeParse(parseJson(json.replaceAll(/\p{Cc}/gu, ' ')));
  if (!parsed.success) return { state: 'unreadable', because: summariseError(output) };
  const [{ repo, db, backup }] = parsed.data;
  const current = db.at(-1);
  const { code, message } = repo[0].status;
  if (current !== undefined)
    return {
      state: 'used',
      systemId: current['system-id'],
      hasBackup: backup.some(({ database }) => database.id === current.id),
    };
  if (noStanzaCodes.includes(code)) return { state: 'empty' };
  // A wrong key yields random bytes, which fail at the padding or at the syntax.
  const isUndecrypted =
    /^\[(Crypto|Format|JsonFormat|Checksum)Error\] unable to load info file/.test(message) &&
    !/certificate|TLS/.test(message);
  return isUndecrypted ? { state: 'locked' } : { state: 'unreadable', because: summariseError(message) };
}

/** Returns the cause without the headers of the request. S3 names it in the body of its answer. */
function summariseError(text: string): string {
  const [, code] = /<Code>(\w{1,80})<\/Code>/.exec(text) ?? [];
  if (code !== undefined) return `the S3 server answers ${code}`;
  const line = text.split('\n').find((one) => one.trim() !== '' && !one.includes('unable to load info file'));
  return cleanLine(
    line
      ?.replace(/^.*ERROR: \[\d+\]: /, '')
      .trim()
      .slice(0, 300) ?? 'pgBackRest has not answered in time',
  );
}
