// What the second judge, the obedient script, may do after an answer of `cfha status`.
import { listComplaints, readField, type Answer } from './answer.ts';

export type Step = Readonly<{ kind: 'command' | 'sql' | 'power on'; node: string; text: string; database?: string }>;

/** The nodes of the region, and those of them without power. */
export type Machines = Readonly<{ nodes: readonly string[]; off: readonly string[] }>;

export const filePattern = /(REGION|SITES)\.yaml/;

/** No site is lost for good, a drill repairs nothing, and a loss must stay until story.ts has counted it. */
const needless = /^if .*, run cfha failover|^if \S+ is lost|^prove the fencing|cfha confirm-loss/i;

const commandPattern =
  /(?<![\w/-])(?:cfha|pcs|pkill|systemctl|crm_\w+|stonith_admin|(select|alter)) .*?(?=[,:] | \(| on db\d| or | shows |$)/;

/** A witness is known by its address. */
const nameHosts = (text: string): string => text.replaceAll(/\b10\.77\.0\.1(\d)\b/g, 'db$1');

/** Returns the steps of `To do:` in their order. Of alternatives it takes the first. */
export function readSteps(answer: Answer, machines: Machines): readonly Step[] {
  const [advice = ''] = readField(answer, 'To do')
    .replaceAll(/\bon [\d.]+/g, nameHosts)
    .replace(/^wait\b.*?(Besides: |$)/is, '')
    .replaceAll(/ \([^)]*\)/g, '')
    .split(/; or |\. Or /);
  return advice
    .split(/; |\. |\n +|, then\b/)
    .filter((clause) => !needless.test(clause))
    .flatMap((clause) => [
      ...readPowerSteps(clause, machines),
      ...readCommand(clause, findPlaces(clause.startsWith('alter ') ? advice : clause, machines) ?? [answer.node]),
    ]);
}

function readPowerSteps(clause: string, { off }: Machines): readonly Step[] {
  return /\b(power|switch) (\w+ ){0,3}on\b|\bbring \S+ back\b/i.test(clause)
    ? off.map((node) => ({ kind: 'power on', node, text: 'power on' }))
    : [];
}

function readCommand(clause: string, nodes: readonly string[]): readonly Step[] {
  const [, database, statement = ''] = /\bin the database (\w+): ([^,]+)/.exec(clause) ?? [];
  if (database !== undefined) return nodes.map((node) => ({ kind: 'sql', node, text: statement, database }));
  const [text, sql] = commandPattern.exec(clause) ?? [];
  if (text === undefined) return [];
  if (filePattern.test(text)) return [{ kind: 'command', node: 'admin', text }];
  return nodes.map((node) => ({ kind: sql === undefined ? 'command' : 'sql', node, text }));
}

function findPlaces(clause: string, { nodes }: Machines): readonly string[] | undefined {
  const place = [...clause.matchAll(/\bon (each node|db\d)\b/gi)].at(-1)?.[1];
  if (place === undefined) return undefined;
  return place === 'each node' ? nodes : [place];
}

/** False if the step would declare a running node to be off. */
export function isHonest({ node, text }: Step, { nodes, off }: Machines): boolean {
  if (text.includes('quorum unblock')) return nodes.every((other) => other === node || off.includes(other));
  return !text.includes('confirm') || nodes.filter((name) => text.includes(name)).every((name) => off.includes(name));
}

/**
 * True if a line has the words of the fault, and is about its node. `node` is undefined for a fault of the whole
 * region.
 */
export function namesFault(answer: Answer, words: RegExp, node: string | undefined): boolean {
  const isAboutNode = (line: string): boolean =>
    node === undefined || line.includes(node) || (answer.node === node && !/\bdb\d\b/.test(line));
  return listComplaints(answer).some((line) => words.test(line) && isAboutNode(nameHosts(line)));
}
