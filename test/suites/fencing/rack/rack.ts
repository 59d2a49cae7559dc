// The power of two servers: a button on each, and an outlet for each on the strips a and b. switch.sh is the other end.
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { whileLocked } from '../../../harness/testbed/host/lock.ts';
import { nodeFiles, nodeNumber } from '../../../harness/testbed/layout.ts';
import { boot } from '../../../harness/testbed/lifecycle.ts';
import { sleep } from '../../../harness/testbed/processes.ts';
import type { Testbed } from '../../../harness/testbed/testbed.ts';

export const servers = ['db1', 'db2'] as const;

/** The node of the testbed on which the devices' programs run. */
export const deviceHost = 'db3';

/** `offSeconds`: how long a switch needs to cut the power. `cuts`: the servers whose power it has cut, in order. */
export type Rack = { offSeconds: number; readonly cuts: string[] };

/** A server must not be back before Corosync has noticed its loss. */
const firmwareSeconds = 12;

const listOutlets = (node: string): readonly string[] => ['a', 'b'].map((strip) => `${strip}${nodeNumber(node)}`);

function formatGuests(isOn: (node: string) => boolean): string {
  const guests = servers.map(
    (node) => `<domain type="test" xmlns:test="http://libvirt.org/schemas/domain/test/1.0">
<name>${node}-guest</name><memory>65536</memory><os><type>hvm</type></os><test:runstate>${isOn(node) ? 1 : 5}</test:runstate></domain>`,
  );
  return `<node>${guests.join('')}</node>`;
}

/** The rack works for as long as `play` does. */
export async function withRack<T>(testbed: Testbed, play: (rack: Rack) => Promise<T>): Promise<T> {
  const { layout } = testbed;
  const folder = join(nodeFiles(layout, deviceHost).root, 'srv/rack');
  const rack: Rack = { offSeconds: 0, cuts: [] };
  const deadOutlets = new Set<string>();
  const end = new AbortController();
  const hasSupply = (node: string): boolean => listOutlets(node).some((outlet) => !deadOutlets.has(outlet));
  const write = (name: string, text: string): void => {
    writeFileSync(join(folder, 'draft'), text);
    renameSync(join(folder, 'draft'), join(folder, name));
  };
  const publish = (): void => {
    for (const node of servers) write(`${node}.state`, testbed.isOn(node) ? '1' : '0');
    for (const outlet of servers.flatMap(listOutlets)) write(`${outlet}.state`, deadOutlets.has(outlet) ? '0' : '1');
    write('guests.xml', formatGuests(testbed.isOn));
  };
  const switchOff = async (node: string, name: string): Promise<void> => {
    await sleep(1000 * rack.offSeconds);
    if (name === node || listOutlets(node).every((outlet) => outlet === name || deadOutlets.has(outlet))) {
      await testbed.power('off', node);
      rack.cuts.push(node);
    }
    if (name !== node) deadOutlets.add(name);
  };
  const switchOn = async (node: string, name: string): Promise<void> => {
    const starts = name === node ? hasSupply(node) : !hasSupply(node);
    deadOutlets.delete(name);
    if (starts && !testbed.isOn(node)) await whileLocked(layout.lock, () => boot(layout, node, firmwareSeconds));
  };
  const serve = async (node: string): Promise<void> => {
    for (; !end.signal.aborted; await sleep(200)) {
      const name = [node, ...listOutlets(node)].find((one) => existsSync(join(folder, `${one}.order`)));
      const order = join(folder, `${name ?? ''}.order`);
      if (name !== undefined) await (Number(readFileSync(order, 'utf8')) === 0 ? switchOff : switchOn)(node, name);
      publish();
      rmSync(order, { force: true });
    }
  };
  mkdirSync(folder, { recursive: true });
  publish();
  const [result] = await Promise.all([play(rack).finally(() => end.abort()), ...servers.map(serve)]);
  return result;
}
