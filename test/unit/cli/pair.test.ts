import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, jest } from '@jest/globals';
import { createParser, parseCommandLine } from '../../../cli/command-line.ts';
import { program } from '../../../cli/command-list.ts';
import { listCommands } from '../../../cli/command-tree.ts';
import type * as relay from '../../../cli/pair/relay.ts';
import type { CommandContext } from '../../../cli/context.ts';
import { runOnTarget } from '../../../cli/target.ts';

const relayToSite = jest.fn<typeof relay.relayToSite>().mockResolvedValue(0);
const unused = jest.fn<() => never>();
jest.unstable_mockModule('../../../cli/pair/relay.ts', () => ({
  relayToSite,
  describeSilentSites: unused,
  reportUnreached: unused,
}));

const folder = mkdtempSync(join(tmpdir(), 'cfha-pair-'));
afterAll(() => rmSync(folder, { recursive: true }));
const file = join(folder, 'sites.yaml');
writeFileSync(
  file,
  `pair: global
first: { host: db1, address: 192.0.2.1 }
second: { host: db2, address: 192.0.2.2 }
postgres:
  replication: { user: replicator, password: { file: absent } }
  database: { name: app, owner: app, password: { file: absent } }
  clients: [192.0.2.0/24]
`,
);

async function capture(run: (context: CommandContext) => Promise<number> | undefined) {
  let text = '';
  const print = (more: string): void => void (text += more);
  const code = await run({ terminal: unused, output: { out: print, err: print }, environment: {}, runRelayed: unused });
  return { code, text };
}

const call = (line: string) =>
  capture((context) => parseCommandLine(createParser('1'), line.split(' '), file).run?.(context));

const commands = listCommands(program).flatMap(({ command, ...node }) => (command ? { ...node, command } : []));
const unserved = commands.filter(
  ({ command }) => command.forPair === undefined && !/^(none|node)$/.test(command.target),
);

it.each(unserved.map((node) => [node.name, node] as const))(
  '%s refuses a sites file in one line',
  async (name, node) => {
    const parameters = [...node.options, ...node.positionals];
    const parameter = parameters.find((one) => one.isRegionFile === true || /^(config|file)$/.test(one.name));
    const values = { [parameter?.name ?? '']: file };
    const command = { ...node.command, run: unused };
    const { code, text } = await capture((context) => runOnTarget({ node, command, args: [], values }, context));
    expect(text).toMatch(/^.*(does not serve pairs|is a sites file).*\n$/);
    expect(code).toBe(name === 'cfha check' ? 3 : 2);
  },
);

it('each option that a pair takes is declared', () => {
  const unknown = commands.flatMap(({ options, command: { forPair } }) =>
    [forPair?.takes ?? []]
      .flat()
      .filter((taken) => taken !== 'all options' && !options.some(({ name }) => name === taken)),
  );
  expect(unknown).toEqual([]);
});

it.each([
  ['switchover --plan', undefined, 'sites switchover --plan'],
  ['switchover --to db2 --wait-for-transactions 1min', 'db2', 'sites switchover --wait-for-transactions=60s'],
  ['failover --to db1 --accept-loss all --yes', 'db1', 'sites failover --accept-loss --yes'],
  ['confirm-off db1 --accept-loss --yes', 'db2', 'sites confirm-off db1 --accept-loss --yes'],
  ['confirm-off db2 --plan', 'db1', 'sites confirm-off db2 --plan'],
  ['rejoin db1 --clone --json --yes=false', 'db1', 'sites rejoin --clone --json'],
])('cfha %s asks %s for cfha %s', async (line, name, sent) => {
  expect(await call(line)).toMatchObject({ code: 0 });
  expect(relayToSite.mock.lastCall?.[1]).toMatchObject({ name, args: sent.split(' ') });
});

it.each([
  ['switchover --at 02:00', 'has no --at'],
  ['switchover --no-pause', 'has no --pause'],
  ['switchover --resumePoolers', 'has no --resume-poolers'],
  ['rejoin db1 --rewind', 'has no --rewind'],
  ['failover --to db2 --accept-loss 100', 'only "all"'],
  ['lb haproxy', 'does not serve pairs'],
  ['bootstrap', 'cfha sites bootstrap'],
  ['apply --switchover', 'has no --switchover'],
  ['verify --resource db', 'has no --resource'],
  ['confirm-off db3', 'has no site "db3"'],
])('a pair refuses cfha %s', async (line, says) => {
  expect(await call(line)).toEqual({ code: 2, text: expect.stringContaining(says) });
});
