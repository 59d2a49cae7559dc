// cfha certificates FILE: prints when the certificates of a region expire, and issues new ones.
import { dirname, resolve } from 'node:path';
import { performChange, type ChangeOptions, type Proposal } from '../../lib/command/change.ts';
import type { Report } from '../../lib/command/plan.ts';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import type { ChainExpiry } from '../../lib/host/network/certificate-chain.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { quoted } from '../../lib/host/processes/shell.ts';
import type { Output } from '../../lib/host/terminal.ts';
import { getOwn } from '../../lib/own-property.ts';
import { readRegionFileWithoutPasswords } from '../../region/file/file-without-passwords.ts';
import { usesTls, type RegionSpec } from '../../region/file/schema.ts';
import { authorityFolderPath, issueCertificates, readIssuedCertificates } from '../../region/certificates/authority.ts';
import {
  describeExpiring,
  findEarliestExpiry,
  listAuthorities,
  type Certificates,
} from '../../region/certificates/certificate.ts';

type CertificatesOptions = ChangeOptions & { readonly file: string; readonly renew: boolean; readonly newCa: boolean };

/**
 * Returns the exit code. 0: printed or issued; 1: openssl failed; 2: the region file is invalid, or cfha issues no
 * certificates for it.
 */
export async function certificatesCommand(options: CertificatesOptions, output: Output): Promise<number> {
  const read = readRegionFileWithoutPasswords(options.file, output);
  if (read === undefined) return 2;
  return performChange(
    { plan: () => propose(options, read.spec, read.certificates), consent: 'implied' },
    options,
    output,
  );
}

const getFileFolder = (file: string): string => dirname(resolve(file));

function propose(options: CertificatesOptions, spec: RegionSpec, named: Certificates): Proposal {
  const { file, renew, newCa } = options;
  if (!usesTls(spec)) return { refused: `${file} has no certificates: set tls: { issue: internal }` };
  if (renew || newCa) return proposeRenewal(options, spec);
  const certificates = spec.tls === undefined ? named : readIssuedCertificates(spec, getFileFolder(file));
  return { nothing: 'no renewal is requested', print: (report) => reportExpiryDates(spec, certificates, report) };
}

function proposeRenewal({ file, newCa }: CertificatesOptions, spec: RegionSpec): Proposal {
  const install = `run cfha apply ${quoted(file)}`;
  if (spec.tls === undefined)
    return { refused: `cfha did not issue these certificates: replace the files of nodes[].tls, then ${install}` };
  const folder = authorityFolderPath(spec, getFileFolder(file));
  const hasAuthority = Object.keys(readIssuedCertificates(spec, getFileFolder(file))).length > 0;
  if (hasAuthority && newCa)
    return { refused: `${folder} has a CA already. To replace it, move the folder away first` };
  if (!hasAuthority && !newCa)
    return {
      refused: `${folder} has no CA. Copy the folder from the host where cfha bootstrap created it. If it is lost, use --new-ca: all clients must then trust the new CA`,
    };
  return {
    plan: [
      ...(newCa ? [`create a CA in ${folder}, which all clients must then trust`] : []),
      ...spec.nodes.map(({ name }) => `issue a new key and certificate as ${folder}/${name}.pem`),
    ],
    run: async (report) => {
      const issued = await issueCertificates(spec, getFileFolder(file), true);
      if ('failed' in issued) throw new OperationalError(`openssl could not issue the certificates: ${issued.failed}`);
      reportExpiryDates(spec, issued.certificates, report);
      const ca = `${folder}/ca.crt`;
      report(
        'end',
        { code: 0, ca },
        `\nTo install the certificates, ${install}. Clients verify the certificates with ${ca}.`,
      );
      return 0;
    },
  };
}

function reportExpiryDates({ nodes }: RegionSpec, certificates: Certificates, report: Report): void {
  for (const { name } of nodes) {
    const found = getOwn(certificates, name);
    const first = found && findEarliestExpiry(found.pem, listAuthorities(certificates));
    report(
      'certificate',
      { node: name, expires: first?.expiry.toISOString() ?? null },
      `${name.padEnd(12)} ${formatExpiry(first)}`,
    );
  }
}

function formatExpiry(first: ChainExpiry | undefined): string {
  if (first === undefined) return 'no certificate yet: cfha bootstrap issues it';
  const { expiry, isAuthority } = first;
  const cause = isAuthority ? `, with ${describeExpiring(first)}` : '';
  const days = Math.floor((expiry.getTime() - timeOfDayMs()) / 86_400_000);
  const date = expiry.toISOString().slice(0, 10);
  return days < 0 ? `expired on ${date}${cause}` : `expires on ${date}, in ${String(days)} days${cause}`;
}
