// The shell programs that bootstrap, verify and report run as root on a node that has data, run here one after the
// other.
//   node test/suites/hostile/script-acts.ts ACT DATA SOCKET BINDIR    ACT: a key of `acts`
import { dirname } from 'node:path';
import { buildSettingsEdit } from '../../../bootstrap/server/data-directory.ts';
import { writeFileArgv } from '../../../lib/host/files/transfer.ts';
import { buildCallCommand } from '../../../lib/host/node-calls/call.ts';
import type { Argv, Command } from '../../../lib/host/processes/exec.ts';
import { localExec } from '../../../lib/host/processes/spawn.ts';
import { nameDirectoryCall, prepareDirectoryCall } from '../../../lib/node/data/new-directory.ts';
import {
  adaptDataCall,
  checkUnchangedCall,
  commentOutCall,
  includeSettingsCall,
} from '../../../lib/node/data/settings-files.ts';

type Call = Pick<Command, 'argv' | 'input'>;

const [act = '', data = '', socket = '', bindir = ''] = process.argv.slice(2);
const home = dirname(data);
const building = `${data}.cfha-new`;

const write = (path: string, input: string): Call => ({
  argv: writeFileArgv({ path, mode: '0600', owner: 'postgres', bytes: input.length }),
  input,
});
const edit = ({ run, input }: { run: Argv; input: string }): Call => ({ argv: run, input });

/** Returns the facts of a recorded region whose server is this one. */
async function readLocalCib() {
  const { cib } = (await import('../../unit/verify/pretend-nodes.ts')).facts();
  const attributes = {
    pgdata: data,
    pgctl: `${bindir}/pg_ctl`,
    socketdir: socket,
    tmpdir: `${home}/tmp`,
    logfile: `${home}/pg.log`,
  };
  return { ...cib, primitives: [], view: { ...cib.view, nodes: [] }, postgres: { ...cib.postgres, attributes } };
}

const acts: Readonly<Record<string, () => readonly Call[] | Promise<readonly Call[]>>> = {
  settings: () => [
    write(`${data}/cfha.conf`, "listen_addresses = ''\n"),
    edit(buildSettingsEdit(includeSettingsCall, { data })),
    edit(
      buildSettingsEdit(commentOutCall, { file: `${data}/postgresql.auto.conf`, lines: [{ line: 3, name: 'port' }] }),
    ),
    edit(buildSettingsEdit(checkUnchangedCall, { file: `${data}/pg_hba.conf`, known: null, copies: true })),
    write(`${data}/pg_hba.conf`, 'local all all peer\n'),
  ],
  directories: () => [
    edit(buildSettingsEdit(adaptDataCall, { data, version: 15 })),
    buildCallCommand(prepareDirectoryCall, { building, bindir, user: 'postgres' }),
    buildCallCommand(nameDirectoryCall, { building, data: `${home}/new`, user: 'postgres' }),
  ],
  look: async () => {
    const { buildLookRequest } = await import('../../../bootstrap/look/look-request.ts');
    const { lookCall } = await import('../../../bootstrap/look/call.ts');
    const { aContext, aSpec } = await import('../../unit/bootstrap/pretend-hosts.ts');
    const spec = aSpec({ agent: { parameters: { socketdir: socket } } });
    const layout = {
      ...aContext(spec).layout,
      data,
      bindir,
      home,
      building,
      passfile: `${home}/.cfha/replication.pgpass`,
    };
    return [buildCallCommand(lookCall, buildLookRequest(spec, layout))];
  },
  report: async () => {
    const { buildCallCommand } = await import('../../../lib/host/node-calls/call.ts');
    const { inspectNodeCall } = await import('../../../verify/static/node-calls.ts');
    const { formatCibWith } = await import('../../unit/verify/pretend-nodes.ts');
    const { collectNodeFiles } = await import('../../../verify/support-report/node-files.ts');
    const cib = await readLocalCib();
    const { files, secrets } = await collectNodeFiles(localExec, cib, {});
    process.stdout.write([...secrets, ...files.map(({ text }) => text.slice(0, 65_536))].join('\n'));
    if (files.some(({ name }) => name === 'missing.txt')) process.exitCode = 1;
    const cibText = formatCibWith(cib.postgres.attributes);
    return [buildCallCommand(inspectNodeCall, { cibText, resource: 'postgresql', node: 'db1' })];
  },
};

/** The scripts print files in Base64, in which the test would not find a secret. */
const decodeWords = (text: string): string =>
  text.replaceAll(
    / ([A-Za-z0-9+/]{16,}=*)$/gm,
    (_, word: string) => ` ${Buffer.from(word.slice(0, 65_536), 'base64').toString()}`,
  );

const calls = await acts[act]?.();
if (calls === undefined) throw new Error(`no act ${act}`);
for (const call of calls) {
  const { code, stdout, stderr, failure } = await localExec({ ...call, timeoutMs: 120_000 });
  process.stdout.write(`${decodeWords(stdout)}${failure ?? stderr}`);
  if (code === 0) continue;
  process.exitCode = 1;
  break;
}
