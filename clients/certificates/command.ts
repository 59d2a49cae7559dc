// cfha certificates FILE: prints when the certificates of a region expire, and issues new ones.
import { dirname, resolve } from 'node:path';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { quoted } from '../../lib/host/processes/shell.ts';
import type { Output } from '../../lib/host/terminal.ts';
import { getOwn } from '../../lib/own-property.ts';
import { readRegionFileWithoutPasswords } from '../../bootstrap/region-file/file-without-passwords.ts';
import { usesTls, type RegionSpec } from '../../bootstrap/region-file/schema.ts';
import {
  authorityFolderPath,
  issueCertificates,
  readIssuedCertificates,
} from '../../bootstrap/certificates/authority.ts';
import { parseExpiryDate, type Certificates } from '../../bootstrap/certificates/certificate.ts';

type CertificatesOptions = { readonly file: string; readonly renew: boolean; readonly newCa: boolean };

/** Returns the exit code. 0: printed or issued; 1: openssl failed; 2: the region file is invalid, or cfha issues no certificates for it. */
export async function certificatesCommand(
  { file, renew, newCa }: CertificatesOptions,
  output: Output,
): Promise<0 | 1 | 2> {
  const read = readRegionFileWithoutPasswords(file, output);
  if (read === undefined) return 2;
  const { spec, certificates } = read;
  if (!usesTls(spec)) return printRefusal(output, `${file} has no certificates: set tls: { issue: internal }`);
  if (renew || newCa) return renewAllCertificates({ file, newCa }, spec, output);
  output.out(
    formatExpiryDates(spec, spec.tls === undefined ? certificates : readIssuedCertificates(spec, getFileFolder(file))),
  );
  return 0;
}

const getFileFolder = (file: string): string => dirname(resolve(file));

async function renewAllCertificates(
  { file, newCa }: Omit<CertificatesOptions, 'renew'>,
  spec: RegionSpec,
  output: Output,
): Promise<0 | 1 | 2> {
  if (spec.tls === undefined)
    return printRefusal(
      output,
      `cfha did not issue these certificates: replace the files of nodes[].tls, then run cfha bootstrap ${quoted(file)}`,
    );
  const folder = authorityFolderPath(spec, getFileFolder(file));
  const hasAuthority = Object.keys(readIssuedCertificates(spec, getFileFolder(file))).length > 0;
  if (hasAuthority && newCa)
    return printRefusal(output, `${folder} has a CA already. To replace it, move the folder away first`);
  if (!hasAuthority && !newCa)
    return printRefusal(
      output,
      `${folder} has no CA. Copy the folder from the host where cfha bootstrap created it. If it is lost, use --new-ca: all clients must then trust the new CA`,
    );
  const issued = await issueCertificates(spec, getFileFolder(file), true);
  if ('failed' in issued) {
    output.err(`cfha: openssl could not issue the certificates: ${issued.failed}\n`);
    return 1;
  }
  output.out(formatExpiryDates(spec, issued.certificates));
  output.out(
    `\nTo install the certificates, run cfha bootstrap ${quoted(file)}. Clients verify the certificates with ${folder}/ca.crt.\n`,
  );
  return 0;
}

function printRefusal({ err }: Output, why: string): 2 {
  err(`cfha: ${why}\n`);
  return 2;
}

/** Returns the expiry date of each node's certificate, one line per node. */
function formatExpiryDates({ nodes }: RegionSpec, certificates: Certificates): string {
  const lines = nodes.map(({ name }) => {
    const found = getOwn(certificates, name);
    const expiry = found && parseExpiryDate(found);
    if (expiry === undefined) return `${name.padEnd(12)} no certificate yet: cfha bootstrap issues it`;
    const days = Math.floor((expiry.getTime() - timeOfDayMs()) / 86_400_000);
    const date = expiry.toISOString().slice(0, 10);
    return `${name.padEnd(12)} ${days < 0 ? `expired on ${date}` : `expires on ${date}, in ${String(days)} days`}`;
  });
  return `${lines.join('\n')}\n`;
}
