// TLS on the nodes: the files, the server's settings, and the connection options with which standbys verify the
// primary. The files are outside the data directory, so that pg_rewind or a base backup does not replace them by
// another node's files.
import { getOwn } from '../../lib/own-property.ts';
import type { Certificates } from '../../region/certificates/certificate.ts';
import type { NodeLayout } from '../../region/inventory/node-layout.ts';
import { authorityFilePath, certificateFilePath } from '../../region/inventory/paths.ts';
import { usesTls, type Node, type RegionSpec } from '../../region/file/schema.ts';
import { quoteConninfoValue } from '../../lib/postgres/client/conninfo.ts';
import { buildWantedFile, type WantedFile } from '../engine/wanted-file.ts';

/** Returns the lines of cfha.conf that enable TLS; empty without TLS in the region file. */
export function formatTlsSettings(spec: RegionSpec, layout: Pick<NodeLayout, 'home'>): string {
  if (!usesTls(spec)) return '';
  return `
# TLS. A reload loads changed files for new connections.
ssl = on
ssl_cert_file = '${certificateFilePath(layout)}'
ssl_key_file = '${certificateFilePath(layout)}'
ssl_ca_file = '${authorityFilePath(layout)}'
ssl_min_protocol_version = 'TLSv1.2'
`;
}

/**
 * Returns the libpq options that encrypt a connection to another node and verify its certificate; empty without TLS.
 */
export function formatTlsConninfo(spec: RegionSpec, layout: NodeLayout): string {
  return usesTls(spec) ? ` sslmode=verify-full sslrootcert=${quoteConninfoValue(authorityFilePath(layout))}` : '';
}

/**
 * Returns ca.pem and server.pem of a node. The content of both files is empty until cfha has issued the certificate.
 */
export function listTlsFiles({ name }: Node, layout: NodeLayout, certificates: Certificates): WantedFile[] {
  const { ca, pem } = getOwn(certificates, name) ?? { ca: '', pem: '' };
  const common = { mode: '0600', owner: 'postgres', folderMode: '0700' };
  return [
    { ...common, path: authorityFilePath(layout), content: ca, description: 'the certificate of the CA' },
    { ...common, path: certificateFilePath(layout), content: pem, description: 'the node’s certificate and its key' },
  ].map(buildWantedFile);
}
