// Connection strings, password files and service files mean the same to cfha and to libpq.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { replaceFile } from '../../../../lib/host/files/disk.ts';
import { findUser } from '../../../../lib/host/identity.ts';
import type { Result } from '../../../../lib/host/processes/exec.ts';
import { localExec } from '../../../../lib/host/processes/spawn.ts';
import { formatConninfo, parseConninfoOrEmpty } from '../../../../lib/postgres/client/conninfo.ts';
import { withServiceClient } from '../../../../lib/postgres/client/libpq/service-file.ts';
import { findPassword, formatPassfileLine } from '../../../../lib/postgres/client/passfile.ts';
import { createVerifier } from '../../../../lib/postgres/sql/password-verifier.ts';
import { asSuperuser, create, type Server } from '../../../harness/bootstrap/server.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { findPasswordsWithLibpq, parseWithLibpq } from './libpq-oracle.ts';

const textOf = (...pieces: readonly string[]): fc.Arbitrary<string> =>
  fc.string({ unit: fc.constantFrom(...pieces), maxLength: 6 });
const sampleJoined = async (...parts: readonly fc.Arbitrary<string>[]): Promise<readonly string[]> =>
  (await fc.sample(fc.tuple(...parts), { seed: 1, numRuns: 1000 })).map((texts) => texts.join(''));

async function compareConnectionStrings(): Promise<void> {
  const value = textOf(' ', '\t', '\n', '\u00A0', "'", '"', '\\', 'ü', '#');
  const key = fc.constantFrom('host=', ' password = ', ' requiressl=1 user=');
  const location = textOf('a', ':', '@', '/', ',', '[::1]', '5', '%2F', '%', '+', '#');
  const query = textOf('host=a+b&', 'ssl=true&', 'user=%C3%BC&', 'port=&', '&');
  const texts = [
    ...(await sampleJoined(key, value, key, value)),
    ...(await sampleJoined(value.map((password) => formatConninfo({ password, user: 'a' })))),
    ...(await sampleJoined(fc.constantFrom('postgres://', 'postgresql://'), location, fc.constant('?'), query)),
  ];
  const answers = await parseWithLibpq(texts);
  for (const [index, text] of texts.entries())
    assert.deepEqual({ text, pairs: parseConninfoOrEmpty(text) }, { text, pairs: answers[index] ?? {} });
}

async function comparePasswordFiles({ root }: Server): Promise<void> {
  const query = { host: '::1', port: '5432', database: 'app', user: 'a b' };
  const texts = await sampleJoined(
    fc.constantFrom('*:', '::1:', '\\:\\:1:', '\\*:', ' *:', '#*:', '\uFEFF*:'),
    fc.constantFrom('*:*:', '5432:app:', '5432:\\app:', '*:'),
    fc.constantFrom('*:', 'a b:', 'a b\\:', 'a b'),
    textOf('p', ' ', ':', '\\', '#', 'ü', '\r'),
    fc.constantFrom('', '\n', '\r\n*:*:*:*:other\r\n'),
  );
  const connections = texts.map((text, index) => {
    const passfile = join(root, `${index}.pgpass`);
    writeFileSync(passfile, text, { mode: 0o600 });
    return formatConninfo({ host: query.host, port: query.port, dbname: query.database, user: query.user, passfile });
  });
  const answers = await findPasswordsWithLibpq(connections);
  for (const [index, text] of texts.entries())
    assert.deepEqual({ text, password: findPassword(text, query) ?? '' }, { text, password: answers[index] });
}

async function logInWithAwkwardPasswords(server: Server): Promise<void> {
  const { name: dbname, owner } = (await create(server)).spec.postgres.database;
  const user = await findUser('postgres', localExec);
  assert.ok(user);
  const passfile = join(server.root, 'owner.pgpass');
  const services = { primary: { host: '127.0.0.1', port: String(server.port), dbname, user: owner, passfile } };
  for (const password of ['final blank ', ' a:b\\#\u00A0', 'typed\u001B[D', '\u{1F5DD}\uFE0Fkey', '€'.repeat(500)]) {
    await asSuperuser(server, `alter role ${owner} password '${createVerifier(password)}'`);
    replaceFile(passfile, formatPassfileLine({ password }), { ...user, mode: 0o600 });
    const { stdout, stderr }: Result = await withServiceClient(
      { prefix: join(server.root, 'ask-'), user, exec: localExec, services, passwords: 'scram-sha-256' },
      ({ run }) => run([`${server.bindir}/psql`, '-XAtw', '-d', 'service=primary', '-c', 'select current_user']),
    );
    assert.equal(stdout.trim(), owner, stderr);
  }
}

export const libpqCases: readonly Case<Server>[] = [
  { name: 'libpq reads connection strings and URIs as cfha does', level: 'release', play: compareConnectionStrings },
  { name: 'libpq finds the same password in a password file as cfha', level: 'release', play: comparePasswordFiles },
  {
    name: 'libpq logs in for a rejoin with a password that has outer blanks or invisible characters, or is long',
    level: 'release',
    play: logInWithAwkwardPasswords,
  },
];
