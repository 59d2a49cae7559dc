// Declares the region-file key `monitoring`: the HTTP health endpoint on each node, and the receiver of events such as
// a failover.
import { network } from '../../../lib/config-file/network-values.ts';
import { absolutePath, integer, key, mapping, text, valueList } from '../../../lib/config-file/values.ts';

const tlsSchema = mapping({
  cert: key(
    absolutePath,
    'file on each node with the certificate of the endpoint; the user `cfha_health` must be able to read it',
  ),
  key: key(absolutePath.optional(), 'file on each node with the private key', 'the file of `cert`'),
  client_ca: key(
    absolutePath.optional(),
    'file on each node with a CA certificate; clients need a certificate that this CA has signed',
    'clients need no certificate',
  ),
});

const eventsSchema = mapping({
  command: key(
    absolutePath.optional(),
    'program on each node that gets an event as JSON on standard input; root runs it',
    'none',
  ),
  url: key(
    text('an http or https URL', /^https?:\/\/[^\s/?#]+\S*$/).optional(),
    'URL to which each event is posted as JSON',
    'none',
  ),
  ca: key(absolutePath.optional(), 'file on each node with the CA of that URL', 'the public CAs'),
}).refine(({ command, url }) => (command === undefined) !== (url === undefined), { error: 'either command or url' });

export const monitoringSchema = mapping({
  allow: key(
    valueList(network, 'a list of networks', [1, 100]),
    'networks that may query the HTTP health endpoint; `firewall` opens its port for them',
  ),
  port: key(integer(1024, 65535).default(8008), 'port of the endpoint', '8008'),
  tls: key(tlsSchema.optional(), 'the endpoint answers only over HTTPS', 'HTTP'),
  events: key(
    eventsSchema.optional(),
    'the receiver of [events](operate/monitoring.md#events)',
    'events are only in the journal',
  ),
});
