// Whether clients can verify the primary. Where the standbys verify it, the clients are taken to do so too. Pure.
import { serverTopic } from '../../facts/topics/server.ts';
import type { Problem } from '../finding.ts';
import { doubtWriting } from './commit.ts';
import { findPrimaryMember, readValue, type Servers } from './members.ts';
import type { OwnServerFacts } from './own-server.ts';
import { listLoginFailures } from './reach.ts';
import { getRemedies } from './remedies.ts';

export function findUnverifiablePrimary(
  servers: Servers & Pick<OwnServerFacts, 'verifiesCertificates'>,
): readonly Problem[] {
  const primary = findPrimaryMember(servers);
  const expiryMs = readValue(servers, primary, serverTopic)?.certificateExpiryMs ?? Infinity;
  if (primary !== undefined && servers.verifiesCertificates && expiryMs < servers.now.getTime()) {
    const says = `the TLS certificate of ${primary.name}, or its CA, has expired, so new clients cannot verify it`;
    return [
      {
        code: 'CERTIFICATE_EXPIRES',
        node: primary.name,
        answer: 'no',
        says,
        todo: getRemedies(servers).renewCertificate,
      },
    ];
  }
  return listLoginFailures(servers)
    .filter(({ at }) => at === 'handshake')
    .map((one) =>
      doubtWriting(
        `${one.standby} cannot verify the certificate of ${one.primary}: ${one.message}`,
        getRemedies(servers).installCertificate,
      ),
    );
}
