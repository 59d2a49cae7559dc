// Tests the replication login on another node. primary_conninfo_opt may have secrets, so these reach psql in no
// argument.
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { isSecretName } from '../../lib/host/secrets/names.ts';
import { formatConninfo, parseConninfo } from '../../lib/postgres/client/conninfo.ts';
import { formatServiceFiles } from '../../lib/postgres/client/libpq/service-text.ts';

const serviceFile = '/dev/stdin';

// Runs as the service user. The input is a line with the password, and then a service file with the other secrets, if
// there are any.
const withSecretsScript = `IFS= read -r PGPASSWORD; export PGPASSWORD
service=$(cat)
[ -z "$service" ] || export PGSERVICEFILE=${serviceFile} PGSERVICE=secrets
printf '%s\\n' "$service" | "$@"`;

/** `try_login HOST` prints the cause of a failure. The function needs `createLoginVariables`, `$user` and `$bindir`. */
export const loginShellFunction = `try_login() {
  [ -z "$login_problem" ] || { printf '%s\\n' "$login_problem"; return 1; }
  printf '%s' "$login_secrets" | feed_user "$user" env PGREQUIREAUTH='!password,!md5' PGCONNECT_TIMEOUT=5 sh -c "$with_secrets" login \\
    timeout 8 "$bindir/psql" -XAtqw -d "$conninfo host=$1 dbname=replication replication=true" -c 'IDENTIFY_SYSTEM' 2>&1
}
`;

type LoginVariables = Readonly<Record<'conninfo' | 'login_secrets' | 'login_problem' | 'with_secrets', string>>;

/** In the result, `conninfo` has no secret. */
export function createLoginVariables(text: string): LoginVariables {
  const { conninfo = '', secrets = '', problem = '' } = separateSecrets(text);
  return { conninfo, login_secrets: secrets, login_problem: problem, with_secrets: withSecretsScript };
}

function separateSecrets(text: string): Partial<Record<'conninfo' | 'secrets' | 'problem', string>> {
  try {
    const { password = '', ...rest } = parseConninfo(text);
    const { secret, plain = [] } = Object.groupBy(Object.entries(rest), ([name]) =>
      isSecretName(name) ? 'secret' : 'plain',
    );
    const files = secret && formatServiceFiles(serviceFile, { secrets: Object.fromEntries(secret) });
    const service = new Map(files).get(serviceFile) ?? '';
    return { conninfo: formatConninfo(Object.fromEntries(plain)), secrets: `${password}\n${service}` };
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    return { problem: `primary_conninfo_opt: ${error.message}` };
  }
}
