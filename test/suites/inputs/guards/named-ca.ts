// Events for a receiver with TLS, whose certificate Node.js trusts by default, as it trusts that of a public CA.
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { localExec } from '../../../../lib/host/processes/spawn.ts';
import { formatErrorMessage } from '../../../../lib/host/system-error.ts';
import { sendEvent } from '../../../../status/history/recorder/outbox.ts';
import { expectEqual } from '../../../harness/bootstrap/goals.ts';
import { must, type Server } from '../../../harness/bootstrap/server.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { expect } from '../../../harness/waiting.ts';

const certificateScript = `openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=receiver \\
  -addext subjectAltName=IP:127.0.0.1 -keyout "$1/key" -out "$1/cert"`;

async function expectDeliveries(url: string, root: string): Promise<void> {
  const send = (keys: { ca?: string }): Promise<string> =>
    sendEvent('{}', { url, ...keys }, localExec).then(() => 'sent', formatErrorMessage);
  expectEqual([await send({}), await send({ ca: join(root, 'cert') })], ['sent', 'sent'], 'with a usable CA');
  writeFileSync(join(root, 'empty'), '');
  for (const ca of ['missing', 'empty', 'key', '.'].map((name) => join(root, name))) {
    const answer = await send({ ca });
    expect(answer.startsWith(`the CA ${ca} `), `${ca}: ${answer}`);
  }
}

export const namedCaCase: Case<Server> = {
  name: 'no event is sent if the named CA is missing, empty or no certificate',
  level: 'release',
  labels: ['security'],
  play: async ({ root }) => {
    await must(['sh', '-c', certificateScript, 'certificate', root]);
    const [cert, key] = [readFileSync(join(root, 'cert')), readFileSync(join(root, 'key'))];
    const receiver = createServer({ cert, key }, (_, response) => response.end()).listen(0, '127.0.0.1');
    await once(receiver, 'listening');
    const publicCas = getCACertificates();
    setDefaultCACertificates([cert]);
    try {
      await expectDeliveries(`https://127.0.0.1:${(receiver.address() as AddressInfo).port}/`, root);
    } finally {
      setDefaultCACertificates(publicCas);
      receiver.close();
    }
  },
};
