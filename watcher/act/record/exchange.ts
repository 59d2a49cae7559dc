// Makes the nodes' copies of the record equal. Nodes have no login to each other, so the items travel in a private node
// attribute: each node says what it has, and offers what another one lacks.
import { hash } from 'node:crypto';
import { deflateSync, inflateSync } from 'node:zlib';
import * as z from 'zod';
import { itemSchema, type RecordItem } from '../../../lib/changes/entry.ts';
import { maxItemBytes, nameItem } from '../../../lib/changes/record.ts';
import { readOrUndefined } from '../../../lib/host/files/bounded-read.ts';
import { OperationalError, type Exec } from '../../../lib/host/processes/exec.ts';
import { parseJson } from '../../../lib/json.ts';
import { isSameNode } from '../../../lib/pacemaker/node-name.ts';
import { publishPrivatelyArgv, readPrivateAttribute } from '../../../lib/pacemaker/private-attributes.ts';
import type { OwnCopy } from '../../../lib/changes/own-copy.ts';

const name = 'cfha-record';

const messageSchema = z.object({ has: z.array(z.string()), offers: z.array(itemSchema) });

/** An argument of a program, and a message of Pacemaker, may have 128 kB. */
const maxValueLength = 48_000;
const maxOfferBytes = 32_000;

const abbreviate = (item: RecordItem): string => hash('sha256', nameItem(item), 'base64url').slice(0, 6);

const encode = (content: object): string => deflateSync(JSON.stringify(content)).toString('base64url');

function decode(value: string): z.infer<typeof messageSchema> | undefined {
  const bytes = readOrUndefined(() =>
    inflateSync(Buffer.from(value, 'base64url'), { maxOutputLength: 2 * maxItemBytes }),
  );
  return messageSchema.safeParse(parseJson(bytes?.toString())).data;
}

/** The newest come first. A larger item waits for the next command with a region file, which copies it over ssh. */
function selectOffers(lacking: readonly RecordItem[]): readonly RecordItem[] {
  const offers: RecordItem[] = [];
  for (const item of lacking.toReversed()) {
    if (JSON.stringify(offers).length > maxOfferBytes) break;
    if (encode([...offers, item]).length < maxValueLength) offers.push(item);
  }
  return offers;
}

async function publish(value: string, exec: Exec): Promise<void> {
  const { code, failure, stderr } = await exec({ argv: publishPrivatelyArgv(name, value), timeoutMs: 5000 });
  if (code !== 0)
    throw new OperationalError(`the record is not offered to the other nodes: ${failure ?? stderr.trim()}`);
}

/** One round: takes the offers of the other nodes, and renews this node's message. */
export async function exchangeItems(copy: OwnCopy, node: string, exec: Exec): Promise<void> {
  const values = Object.entries(await readPrivateAttribute(exec, { name, timeoutMs: 5000, parse: (value) => value }));
  const peers = values.flatMap(([from, value]) => (isSameNode(from, node) ? [] : (decode(value) ?? [])));
  await copy.add(
    peers.flatMap(({ offers }) => offers),
    exec,
  );
  const items = copy.listItems();
  const lacking = items.filter((item) => peers.some(({ has }) => !has.includes(abbreviate(item))));
  const value = encode({ has: items.map(abbreviate), offers: selectOffers(lacking) });
  if (!values.some(([from, sent]) => isSameNode(from, node) && sent === value)) await publish(value, exec);
}

export const endExchange = (exec: Exec): Promise<void> => publish('none', exec);
