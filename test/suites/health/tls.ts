// cfha serve over HTTPS: who gets an answer, and a renewed certificate.
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { get, type RequestOptions } from 'node:https';
import { connect } from 'node:net';
import { join } from 'node:path';
import { freePort, primary, probe, serve, type Site } from '../../harness/health/site.ts';
import { createSelfSigned } from '../../harness/postgres/certificate.ts';
import type { Case } from '../../harness/suite/case.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';

/** Returns the status of /primary; 0 without an answer. */
function requestStatus(port: number, tls: RequestOptions): Promise<number> {
  return new Promise((resolve) => {
    const options = { host: '127.0.0.1', servername: 'db1', port, path: '/primary', agent: false, ...tls };
    get(options, (response) => resolve(response.resume().statusCode ?? 0)).on('error', () => resolve(0));
  });
}

export const encrypted: Case<Site> = {
  name: 'with TLS only clients of its CA get an answer, and a renewed certificate is used without a restart',
  level: 'full',
  play: async (site) => {
    const { instance } = await primary(site);
    const [first, renewed, client] = [createSelfSigned(), createSelfSigned(), createSelfSigned()];
    const [pem, ca, port] = [join(site.root, 'serve.pem'), join(site.root, 'clients.crt'), freePort()];
    const start = (own: string, trusted: string) => {
      writeFileSync(pem, own);
      writeFileSync(ca, trusted);
      const child = serve(instance, port, ['--tls-cert', pem, '--tls-client-ca', ca]);
      site.others.push(child);
      return child;
    };
    expect((await once(start(first.cert + renewed.key, client.cert), 'exit'))[0] === 2, 'a foreign key is accepted');
    expect((await once(start(first.cert + first.key, ''), 'exit'))[0] === 2, 'an empty CA is accepted');

    start(first.cert + first.key, client.cert);
    for (const { cert, key } of [first, renewed]) {
      writeFileSync(pem, cert + key);
      await waitUntil(
        'an answer over TLS',
        async () => (await requestStatus(port, { ...client, ca: cert })) === 200,
        60,
      );
      expect((await requestStatus(port, { ca: cert })) === 0, 'a client without a certificate is answered');
      expect((await requestStatus(port, { ...first, ca: cert })) === 0, 'a client of another CA is answered');
    }
    expect((await probe({ port }, '/primary')).status === 0, 'a request in clear text is answered');
    const silent = connect(port, '127.0.0.1').resume();
    await waitUntil('a connection without a handshake is closed', () => silent.closed, 20);
  },
};
