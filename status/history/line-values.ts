// Reads the values of a log line. cfha 1.3.0 and before logged only a sentence, and such lines stay in the logs and
// records for a year. Only this file takes values from those sentences, whose words can no longer change. Pure.
import * as z from 'zod';
import { parseJson } from '../../lib/json.ts';
import { splitValues, type LoggedValues } from '../../meta/logged-values.ts';

const valuesSchema = z.object({
  promotes: z.string().or(z.boolean()).exactOptional(),
  holds: z.enum(['all', 'synchronous', 'unknown']).exactOptional(),
  lostBytes: z.number().nullable().exactOptional(),
  commits: z.number().exactOptional(),
  mayLackCommits: z.boolean().exactOptional(),
  file: z.string().exactOptional(),
  wasAlone: z.boolean().exactOptional(),
  cancelled: z.number().exactOptional(),
});

/** `code`: that of the agent's message; undefined for the summary of a confirmed plan. */
export function readLineValues(line: string, code?: string): { readonly text: string; readonly values: LoggedValues } {
  const { sentence, json } = splitValues(line);
  const values = json === undefined ? undefined : valuesSchema.safeParse(parseJson(json)).data;
  return values === undefined ? { text: line, values: migrateSentence(line, code) } : { text: sentence, values };
}

function migrateSentence(text: string, code: string | undefined): LoggedValues {
  switch (code) {
    case undefined: {
      const node = /^(\S+|a standby) (?:is promoted|becomes the primary)/.exec(text)?.[1];
      return { promotes: node === 'a standby' ? true : (node ?? false) };
    }
    case 'PROMOTING':
      if (text.includes('with everything that its primary wrote')) return { holds: 'all' };
      return { holds: text.includes('with every commit that was acknowledged') ? 'synchronous' : 'unknown' };
    case 'UNLOCKED':
      return text.startsWith('the lock of a former primary is removed, because the WAL here ends at ')
        ? { lostBytes: 0 }
        : {};
    case 'REWINDING':
    case 'DIVERGED':
    case 'CLONING': {
      const bytes = /\b(\d+) bytes of WAL exist only/.exec(text)?.[1];
      return bytes === undefined ? {} : { lostBytes: Number(bytes) };
    }
    case 'WAL_PRESERVED':
      return migratePreservedWal(text);
    default:
      return {};
  }
}

function migratePreservedWal(text: string): LoggedValues {
  const [, commits, more, file] = /: (\d+)( or more)?, listed in (.*)$/.exec(text) ?? [];
  if (file === undefined) return {};
  return {
    commits: Number(commits),
    mayLackCommits: more !== undefined,
    file,
    wasAlone: text.includes('waited for no standby'),
    cancelled: Number(/up to (\d+) of them cancelled/.exec(text)?.[1] ?? 0),
  };
}
