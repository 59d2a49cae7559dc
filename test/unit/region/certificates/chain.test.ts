import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { findCertificateProblems } from '../../../../region/certificates/certificate.ts';
import { listExpiryNotes } from '../../../../bootstrap/preflight/findings/certificates.ts';
import { certificatesCommand } from '../../../../bootstrap/certificates/command.ts';
import { findChainExpiry } from '../../../../lib/host/network/certificate-chain.ts';
import { aFile } from '../../bootstrap/pretend-hosts.ts';

const folder = mkdtempSync(join(tmpdir(), 'cfha-chain-'));
const dayMs = 86_400_000;
const read = (...names: readonly string[]) => names.map((name) => readFileSync(join(folder, name), 'utf8')).join('');

/** Makes the file NAME-DAYS. Certificates of one name have the same key. */
function issue(name: string, days: number, by?: string): void {
  const issuer = by === undefined ? '' : ` -CA ${by} -CAkey ${by.replace(/-.*/, '')}.key`;
  const words = `req -x509 -key ${name}.key -subj /CN=${name} -days ${days} -out ${name}-${days}${issuer}`;
  execFileSync('openssl', words.split(' '), { cwd: folder, stdio: 'pipe' });
}

beforeAll(() => {
  for (const name of ['root', 'other', 'middle', 'db'])
    execFileSync('openssl', ['ecparam', '-genkey', '-noout', '-name', 'prime256v1', '-out', `${name}.key`], {
      cwd: folder,
    });
  issue('root', 5);
  issue('root', 900);
  issue('other', 1);
  issue('middle', 50, 'root-5');
  issue('middle', 800, 'root-5');
  issue('db', 365, 'middle-50');
  writeFileSync(join(folder, 'chain'), read('db-365', 'middle-800'));
});
afterAll(() => rmSync(folder, { recursive: true }));

it.each([
  ['db-365 middle-800', 'root-5', 'CN=root'],
  ['db-365 middle-50', 'root-900', 'CN=middle'],
  ['db-365 middle-50', 'other-1', 'CN=middle'],
  ['db-365 middle-50 middle-800', 'other-1 root-5 root-900', 'CN=db'],
  ['db-365 middle-800 root-900', 'root-5', 'CN=root'],
  ['db-365 middle-800 root-5', 'root-900', 'CN=db'],
  ['db.key', 'root-5', undefined],
])('of %s under %s, %s expires first', (chain, authorities, subject) => {
  expect(findChainExpiry(read(...chain.split(' ')), read(...authorities.split(' ')))?.subject).toBe(subject);
});

it('the preflight names a CA before and after its expiry', () => {
  const db1 = { ca: read('root-5'), pem: read('chain', 'db.key') };
  expect(listExpiryNotes({ db1 }, new Date())).toMatchObject([{ host: 'db1', what: 'the CA "CN=root"' }]);
  expect(listExpiryNotes({ db1: { ...db1, ca: read('root-900') } }, new Date())).toEqual([]);
  const wanted = { names: [], authorities: [db1.ca], at: new Date(Date.now() + 6 * dayMs) };
  expect(findCertificateProblems(db1, wanted)).toEqual([expect.stringContaining('the CA "CN=root" expired on')]);
});

it('cfha certificates prints the expiry of the CA', async () => {
  const file = join(folder, 'region.yaml');
  for (const name of ['fencing', 'replication', 'owner'])
    writeFileSync(join(folder, `${name}.password`), 'x', { mode: 0o600 });
  const tls = { ca: 'root-5', cert: 'chain', key: 'db.key' };
  writeFileSync(file, JSON.stringify({ ...aFile, nodes: aFile.nodes.map((node) => ({ ...node, tls })) }));
  let said = '';
  const out = (text: string) => void (said += text);
  await certificatesCommand(
    { file, renew: false, newCa: false, plan: false, yes: false, json: false },
    { out, err: out },
  );
  expect(said).toContain('in 4 days, with the CA "CN=root"');
});
