// Stories: one decision each, as a text file. Above the line are the facts (YAML), below it the run of the rules.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { tellAgentStory, type AgentFacts } from './agent-story.ts';
import { tellSiteStory, type SiteFacts } from './site-story.ts';

export const folder = join(import.meta.dirname, 'recorded');

const line = '\n---\n';

/** Returns the names of all story files. */
export function storyNames(): readonly string[] {
  return readdirSync(folder).sort();
}

export function readStory(name: string): string {
  return readFileSync(join(folder, name), 'utf8');
}

const lsn = /^([0-9A-F]{1,8})\/([0-9A-F]{1,8})$/;

/** Returns facts as a snapshot has them: LSNs are bigints, except in evidence, and null is undefined. */
function withLsns(value: unknown): unknown {
  if (typeof value === 'string') {
    const [, high, low] = lsn.exec(value) ?? [];
    return high === undefined || low === undefined ? value : (BigInt(`0x${high}`) << 32n) + BigInt(`0x${low}`);
  }
  if (value === null) return undefined;
  if (Array.isArray(value)) return value.map(withLsns);
  if (typeof value !== 'object') return value;
  return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, key === 'evidence' ? one : withLsns(one)]));
}

/** Returns the facts of a story, which are YAML or JSON. */
export function readFacts(text: string): AgentFacts | SiteFacts {
  return withLsns(parse(text.split(line)[0] ?? '')) as AgentFacts | SiteFacts;
}

/** Returns the story with its second part as the present rules tell it. */
export async function retell(text: string): Promise<string> {
  const [facts = ''] = text.split(line);
  const read = readFacts(facts);
  const told = 'site' in read ? tellSiteStory(read) : await tellAgentStory(read);
  return `${facts.trimEnd()}${line}${told.join('\n')}\n`;
}
