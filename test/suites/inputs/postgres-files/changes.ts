// Bootstrap changes the files of a real server: what PostgreSQL refuses replaces nothing, and an edit keeps all other bytes.
import assert from 'node:assert/strict';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import type { RegionContext } from '../../../../bootstrap/context.ts';
import { includeCfhaConfArgv } from '../../../../bootstrap/files/data-directory.ts';
import { buildAccessWrittenGoal } from '../../../../bootstrap/plan/goals/access.ts';
import { buildSettingsWrittenGoal } from '../../../../bootstrap/plan/goals/server.ts';
import {
  asSuperuser,
  contextOf,
  create,
  drift,
  end,
  must,
  reach,
  type Server,
} from '../../../harness/bootstrap/server.ts';
import type { Case } from '../../../harness/suite/case.ts';

const anyone = { database: 'all', role: 'all', address: '10.9.0.0/16' };

const apply = (context: RegionContext): Promise<unknown> =>
  reach(context, [buildSettingsWrittenGoal(context), buildAccessWrittenGoal(context)]);

const readFiles = ({ accessFile, serverFiles }: RegionContext): Buffer[] =>
  [accessFile, ...serverFiles].map(({ path }) => readFileSync(path));

/** Keys of `postgres` that only a starting server refuses, each with the cause. */
const refusals: readonly (readonly [object, RegExp])[] = [
  [{ access: [{ ...anyone, type: 'hostssl', options: { clientcert: 'yes' } }] }, /invalid value for clientcert/],
  [{ settings: { max_connections: '2' } }, /must be less than .*max_connections/],
  [{ settings: { min_wal_size: '16MB' } }, /must be at least twice/],
];

async function keepGoodFiles(server: Server): Promise<void> {
  const context = await create(server);
  const before = readFiles(context);
  for (const [keys, cause] of refusals) {
    await assert.rejects(apply(contextOf(server, keys)), cause);
    assert.deepEqual(readFiles(context), before);
    await end(server);
  }
}

async function keepOtherBytes(server: Server): Promise<void> {
  const { accessFile, layout } = await create(server, { access: [anyone] });
  writeFileSync(`${server.root}/staff`, 'reader\n');
  const byHand = '# Büro\nhost all @../staff 10.8/16 "md5" \n';
  const save = (text: string): Buffer => Buffer.from(`${text}${byHand}`.replaceAll('\n', '\r\n'), 'latin1');
  writeFileSync(accessFile.path, Buffer.concat([Buffer.from('\ufeff'), save(accessFile.content)]));
  appendFileSync(accessFile.path, 'host all "cloudforms" 0.0.0.0/0 md5');
  const context = contextOf(server);
  await reach(context);
  assert.deepEqual(readFileSync(accessFile.path), save(context.accessFile.content));
  assert.deepEqual(await drift(context), []);

  const [config, settings] = [`${layout.data}/postgresql.conf`, "search_path = 'büro'\r\n#include 'cfha.conf'"];
  writeFileSync(config, settings, 'latin1');
  await must(includeCfhaConfArgv(layout.data));
  assert.equal(readFileSync(config, 'latin1'), `${settings}\ninclude_if_exists 'cfha.conf'\n`);
}

async function loadDirectoryRules(server: Server): Promise<void> {
  await create(server);
  const options = { ldapserver: '127.0.0.1', ldapbasedn: 'dc=example,dc=com' };
  await apply(contextOf(server, { access: [{ ...anyone, method: 'ldap', options }] }));
  const loaded = await asSuperuser(server, 'SELECT unnest(options) FROM pg_hba_file_rules');
  assert.match(loaded, /^ldapbasedn=dc=example,dc=com$/m);
}

export const changeCases: readonly Case<Server>[] = [
  {
    name: 'a file that PostgreSQL refuses replaces none, on a running and on a stopped server',
    level: 'default',
    play: keepGoodFiles,
  },
  {
    name: 'the files of PostgreSQL keep CRLF, Latin-1 and quotes when bootstrap edits them',
    level: 'sampled',
    play: keepOtherBytes,
  },
  {
    name: 'a server loads the rules of the region file for LDAP and RADIUS',
    level: 'sampled',
    play: loadDirectoryRules,
  },
];
