// The files that connect a node to a repository. Options: https://pgbackrest.org/configuration.html
import { formatCommandLine, quoted } from '../../../lib/host/processes/shell.ts';
import { buildWantedFile, writtenByBootstrap, type WantedFile } from '../../engine/wanted-file.ts';
import { serviceUser } from '../../server/data-directory.ts';
import type { NodeLayout } from '../../../region/inventory/node-layout.ts';
import type { Passwords } from '../../../region/file/passwords.ts';
import { listAgentParameters, type RegionSpec } from '../../../region/file/schema.ts';
import type { Credentials } from '../../../region/repository/credentials.ts';
import { pgbackrestArgv, repositoryFiles, type Repository } from '../../../region/repository/repository.ts';

type Region = { readonly spec: RegionSpec; readonly layout: NodeLayout; readonly passwords: Passwords };
type Options = Readonly<Record<string, string | number | undefined>>;

const formatOptions = (options: Options): string =>
  Object.entries(options)
    .map(([name, value]) => (value === undefined ? '' : `${name}=${value}\n`))
    .join('');

export function getCredentials({ repositories }: Passwords, { use }: Repository): Credentials {
  const credentials = repositories?.[use];
  if (credentials === undefined) throw new Error('the credentials of the repository were not read');
  return credentials;
}

export const formatKeyLine = ({ key }: Credentials): string => formatOptions({ 'repo1-cipher-pass': key });

/** Returns the section that opens a repository, without the options that name files of the node. */
export function formatAccess({ stanza, s3, processes }: Repository, credentials: Credentials): string {
  const bucket = s3 && {
    'repo1-type': 's3',
    'repo1-path': s3.path,
    'repo1-s3-endpoint': s3.endpoint,
    'repo1-s3-bucket': s3.bucket,
    'repo1-s3-region': s3.region,
    'repo1-s3-uri-style': s3.uri_style,
    'repo1-s3-key-type': 'shared',
    'repo1-s3-key': s3.access_key,
    'repo1-s3-key-secret': credentials.secretKey,
  };
  const options = {
    'log-level-file': 'off',
    'log-level-console': 'off',
    'log-level-stderr': 'warn',
    'process-max': processes,
    ...bucket,
    'repo1-cipher-type': 'aes-256-cbc',
  };
  return `[${stanza}]\n${formatOptions(options)}${formatKeyLine(credentials)}`;
}

/** The default, /tmp/pgbackrest, could be taken by any user. */
const locateLocks = ({ home }: NodeLayout): string => `${home}/.cfha/pgbackrest`;

export function formatConfiguration({ spec, layout, passwords }: Region, repository: Repository): string {
  const options = {
    'repo1-path': repository.directory,
    'repo1-storage-ca-file': repository.s3?.ca === undefined ? undefined : repositoryFiles.ca,
    'repo1-retention-full-type': 'time',
    'repo1-retention-full': spec.backup?.repository?.keep_days,
    'compress-type': 'zst',
    'archive-timeout': 300,
    'lock-path': locateLocks(layout),
    'pg1-path': layout.data,
    'pg1-port': spec.postgres.port,
    'pg1-socket-path': listAgentParameters(spec)['socketdir'],
  };
  return writtenByBootstrap + formatAccess(repository, getCredentials(passwords, repository)) + formatOptions(options);
}

// PostgreSQL asks for several files before it streams or ends a promotion, and pgBackRest would retry each for a
// minute. So after one slow failure the next calls fail at once. --io-timeout limits a silence, not a transfer. Exit
// code 1 means that the file is not archived. pgBackRest accepts a relative path only within the data directory.
const formatFetcher = (
  layout: NodeLayout,
  repository: Repository,
): string => `${writtenByBootstrap}failure=${quoted(`${locateLocks(layout)}-failed`)}
started=$(date +%s)
if [ -e "$failure" ]; then
  age=$((started - $(stat -c %Y -- "$failure")))
  if [ "$age" -ge 0 ] && [ "$age" -lt 30 ]; then
    echo "$1 is not fetched, because the repository has failed $age s ago" >&2
    exit 1
  fi
fi
case $2 in /*) target=$2 ;; *) target=$PWD/$2 ;; esac
${formatCommandLine(pgbackrestArgv(repository, '--io-timeout=3', 'archive-get'))} "$1" "$target"
code=$?
if [ "$code" -gt 1 ] && [ $(($(date +%s) - started)) -ge 2 ]; then touch -- "$failure"; fi
# A code above 125 would end the server.
[ "$code" = 0 ]
`;

/** The configuration is the last file, because it puts the CA certificate into use. */
export function listRepositoryFiles(region: Region, repository: Repository): WantedFile[] {
  const { ca } = getCredentials(region.passwords, repository);
  const fetcher = formatFetcher(region.layout, repository);
  const config = { content: formatConfiguration(region, repository), mode: '0600', owner: serviceUser };
  return [
    { path: repositoryFiles.ca, content: ca, description: 'the CA certificate of the S3 server' },
    { path: repositoryFiles.fetcher, content: fetcher, description: 'the script that fetches WAL from the repository' },
    { path: repositoryFiles.config, ...config, description: 'the settings of pgBackRest, with the key' },
  ]
    .filter(({ content }) => content !== '')
    .map(buildWantedFile);
}
