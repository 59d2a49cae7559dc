// The keys `monitoring.tls` and `monitoring.events.url` on nodes.
import { readFileSync } from 'node:fs';
import { monitoredCase, type Monitored } from '../../harness/region/kinds/monitored.ts';
import { expectBootstrap, withRegionFile } from '../../harness/region/stage.ts';
import { shell } from '../../harness/region/words.ts';
import { adminAddress } from '../../harness/testbed/layout.ts';
import { expect, untilFits } from '../../harness/waiting.ts';

const onNodes = '/etc/ssl/monitoring.pem';

/** Appends each request's body to the file of the second argument. */
const receiver = `const { readFileSync, createWriteStream } = require('node:fs');
const pem = readFileSync(process.argv[1]);
require('node:https').createServer({ key: pem, cert: pem }, (request, response) =>
  request.pipe(createWriteStream(process.argv[2], { flags: 'a' })).on('close', () => response.end())).listen(8443);`;

async function encryptMonitoring(region: Monitored): Promise<void> {
  const names = `subjectAltName=IP:${adminAddress},${region.nodes.map((node) => `DNS:${node}`).join()}`;
  const text = await shell(region, 'admin', `openssl req -x509 -nodes -subj /CN=all -addext ${names} -keyout -`);
  const [pem, events] = [region.file('monitoring.pem', text), region.file('events', '')];
  for (const node of region.nodes)
    await region.must(node, ['sh', '-c', `cat >${onNodes}; chmod 644 ${onNodes}`], { input: text });
  region.background([process.execPath, '-e', receiver, pem, events]);
  const keys = `tls: { cert: ${onNodes}, client_ca: ${onNodes} }, events: { url: 'https://${adminAddress}:8443/', ca: ${onNodes} }`;
  const encrypted = withRegionFile(region, 'encrypted.yaml', region.region.text.replace(/events: \{.*?\}/, keys));
  await expectBootstrap(encrypted, 0);
  const readStatus = (tls: object) =>
    region.on('admin', [
      region.cfha,
      'status',
      '--fleet',
      region.file('tls.yaml', JSON.stringify({ regions: { dc1: region.nodes }, tls })),
    ]);
  await untilFits(
    'the status over TLS',
    () => readStatus({ ca: pem, cert: pem }),
    (status) => status.code === 0,
  );
  expect((await readStatus({ ca: pem })).code === 1, 'a client without a certificate gets a status');
  await region.must(region.primary, ['cfha', 'switchover', '--yes']);
  await untilFits(
    'the URL gets the event',
    () => Promise.resolve(readFileSync(events, 'utf8')),
    (all) => all.includes('SWITCHOVER'),
  );
  expect((await region.bootstrap()).code === 0, 'bootstrap does not return to HTTP');
}

export const encryptedCase = monitoredCase(
  'tls: only a client with a certificate gets the status, and events arrive at an https URL',
  encryptMonitoring,
);
