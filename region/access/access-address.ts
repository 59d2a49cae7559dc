// Reads the numeric addresses of pg_hba.conf. PostgreSQL passes them to the C library, which knows short, octal and
// hexadecimal forms of IPv4: 10.1 is 10.0.0.1, so 10.1/16 is the network 10.0.0.0/16. inet_aton(3)
import { findAddressFamily } from '../../lib/host/network/address.ts';

const ipv4Pattern = /^(0x[\da-f]+|\d+)(\.(0x[\da-f]+|\d+)){0,3}$/i;

/** Returns an IP address in its usual form; undefined for any other text, such as a host name. */
export function parseNumericAddress(text: string): string | undefined {
  // The host of a URL has the same forms.
  if (ipv4Pattern.test(text)) return URL.parse(`http://${text}`)?.hostname;
  const withoutZone = text.replace(/%.*/s, '');
  return findAddressFamily(withoutZone) === 'ipv6' ? withoutZone : undefined;
}
