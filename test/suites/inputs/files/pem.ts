// Certificates and keys in the forms that openssl writes, for cfha serve and for a fleet file.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readTlsIdentity } from '../../../../status/serve/tls-files.ts';
import { readFleetFile } from '../../../../status/present/remote/fleet.ts';
import { must, type Server } from '../../../harness/bootstrap/server.ts';
import type { Case } from '../../../harness/suite/case.ts';

const createFilesScript = `cd "$1"
for key in good other; do openssl ecparam -genkey -name prime256v1 -out $key; done
openssl req -x509 -key good -subj /CN=db1 -text | sed 's/$/\\r/' >cert
openssl pkey -in good -aes128 -passout pass:secret -out pkcs8
openssl ec -in good -aes128 -passout pass:secret -out traditional
: >empty`;

const mistakes = [
  ['cert', 'pkcs8', /without a passphrase/],
  ['cert', 'traditional', /without a passphrase/],
  ['cert', 'other', /does not belong/],
  ['cert', 'cert', /no private key/],
  ['good', 'cert', /no certificate/],
  ['empty', 'good', /no certificate/],
] as const;

async function refuseKeyPairs({ root }: Server): Promise<void> {
  await must(['sh', '-euc', createFilesScript, 'create', root]);
  const readFleet = (cert: string, key: string): readonly unknown[] => {
    const file = join(root, 'fleet.yaml');
    writeFileSync(file, JSON.stringify({ regions: { dc1: ['db1'] }, tls: { ca: 'cert', cert, key } }));
    return readFleetFile(file);
  };
  assert.equal(readFleet('cert', 'good').length, 1);
  for (const [cert, key, cause] of mistakes) {
    assert.throws(() => readFleet(cert, key), cause);
    const served = readTlsIdentity({ tlsCert: join(root, cert), tlsKey: join(root, key), tlsClientCa: '' });
    assert.match('problem' in served ? served.problem : '', cause);
  }
}

export const pemCase: Case<Server> = {
  name: 'an encrypted, foreign or missing key is refused with its cause',
  level: 'release',
  play: refuseKeyPairs,
};
