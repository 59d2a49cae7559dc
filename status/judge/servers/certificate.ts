// Whether clients can verify the primary. Where the standbys verify it, the clients are taken to do so too. Pure.
import { serverTopic } from '../../facts/topics/server.ts';
import { act, type Problem } from '../finding.ts';
import { doubtWriting } from './commit.ts';
import { findPrimaryMember, readValue, type Servers } from './members.ts';
import { certificateRemedy, type OwnServerFacts } from './own-server.ts';
import { listLoginFailures } from './reach.ts';

export function findUnverifiablePrimary(servers: Servers & OwnServerFacts): readonly Problem[] {
  const primary = findPrimaryMember(servers);
  const expiryMs = readValue(servers, primary, serverTopic)?.certificateExpiryMs ?? Infinity;
  if (primary !== undefined && servers.verifiesCertificates && expiryMs < servers.now.getTime()) {
    const says = `the TLS certificate of ${primary.name}, or its CA, has expired, so new clients cannot verify it`;
    return [{ code: 'CERTIFICATE_EXPIRES', node: primary.name, answer: 'no', says, todo: certificateRemedy }];
  }
  return listLoginFailures(servers)
    .filter(({ at }) => at === 'handshake')
    .map((one) =>
      doubtWriting(
        `${one.standby} cannot verify the certificate of ${one.primary}: ${one.message}`,
        act('cfha bootstrap REGION.yaml'),
      ),
    );
}
