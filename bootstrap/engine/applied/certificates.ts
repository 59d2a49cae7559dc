// Names the certificates that a run would replace. Every client sees a certificate, so its serial number is no secret.
import { X509Certificate } from 'node:crypto';
import { getErrorCode } from '../../../lib/host/system-error.ts';
import type { RegionContext } from '../../context.ts';
import { authorityFilePath, certificateFilePath } from '../../../region/inventory/paths.ts';
import type { Difference } from '../../../lib/changes/difference.ts';
import type { PresentFile } from './present-files.ts';

export const authorityKey = 'CA certificate';

function describeCertificate(pem: string): string {
  try {
    const { serialNumber, validToDate } = new X509Certificate(pem);
    return `serial …${serialNumber.slice(-12)} until ${validToDate.toISOString().slice(0, 10)}`;
  } catch (error) {
    return `unreadable (${getErrorCode(error) ?? 'no reason'})`;
  }
}

function describeFile(text: string): string | undefined {
  return text
    .match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g)
    ?.map(describeCertificate)
    .join(', ');
}

export function compareCertificates({ layout }: RegionContext, files: readonly PresentFile[]): readonly Difference[] {
  const differences = files.flatMap(({ node, path, present, wanted }) => {
    if (![authorityFilePath(layout), certificateFilePath(layout)].includes(path)) return [];
    const [before, after = 'a new one'] = [present, wanted].map(describeFile);
    const key = path === authorityFilePath(layout) ? authorityKey : `certificate of ${node}`;
    return before === undefined || before === after ? [] : [[key, { key, before, after }] as const];
  });
  return [...new Map(differences).values()];
}
