// TLS in the region file: certificates that cfha issues, or those of the administrator.
import { filePath, key, mapping, oneOf, valueList } from '../../../lib/config-file/values.ts';
import { hostNameOrAddress } from '../../../lib/config-file/network-values.ts';

export const tlsSchema = mapping({
  issue: key(
    oneOf(['internal']),
    'internal: cfha creates a CA in the folder `REGION-tls` beside this file, and issues a certificate to each node; it needs openssl on the host that runs cfha',
  ),
  names: key(
    valueList(hostNameOrAddress, 'a list of host names and addresses', [0, 100]).optional(),
    'further names and addresses in each certificate, such as a balancer’s or the DNS name of a virtual IP',
    'none',
  ),
});

export const nodeTlsSchema = mapping({
  ca: key(filePath, 'file with the CA’s certificate, in PEM form'),
  cert: key(filePath, 'file with the node’s certificate, followed by the certificates of intermediate CAs'),
  key: key(filePath, 'file with the private key of the certificate, without a passphrase; only its owner may read it'),
});
