// Tests the replication login on another node, as the service user. primary_conninfo_opt may have secrets, so these
// reach psql in no argument.
import {
  OperationalError,
  timeoutExitCode,
  type Argv,
  type Command,
  type Exec,
} from '../../../lib/host/processes/exec.ts';
import { isSecretName } from '../../../lib/host/secrets/names.ts';
import { formatConninfo, parseConninfo } from '../../../lib/postgres/client/conninfo.ts';
import { formatServiceFiles } from '../../../lib/postgres/client/libpq/service-text.ts';
import { connectSeconds, reportTest, type ConnectionTest } from './programs.ts';

export type Login = Readonly<{ bindir: string; conninfo: string }>;

const loginSeconds = 3 * connectSeconds;

export async function testLogin(exec: Exec, login: Login, host: string): Promise<ConnectionTest> {
  try {
    const { code, stderr, failure } = await exec(buildLoginCommand(login, host));
    if (code === timeoutExitCode) return reportTest(host, `no answer within ${loginSeconds} s`);
    return reportTest(host, code === 0 ? undefined : (failure ?? stderr.replaceAll('\n', ' ')));
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    return reportTest(host, `primary_conninfo_opt: ${error.message}`);
  }
}

const serviceFile = '/dev/stdin';

/** Node.js gives a program a socket as its input, which libpq cannot open. */
const throughPipe = ['sh', '-c', 'cat | "$@"', 'login'] as const;

/** The password is in the environment, and a service file on the input has the other secrets. */
function buildLoginCommand({ bindir, conninfo }: Login, host: string): Command {
  const { password = '', ...rest } = parseConninfo(conninfo);
  const { secret, plain = [] } = Object.groupBy(Object.entries(rest), ([name]) =>
    isSecretName(name) ? 'secret' : 'plain',
  );
  const target = formatConninfo({ ...Object.fromEntries(plain), host, dbname: 'replication', replication: 'true' });
  const argv: Argv = [
    'timeout',
    String(loginSeconds),
    `${bindir}/psql`,
    '-XAtqw',
    '-d',
    target,
    '-c',
    'IDENTIFY_SYSTEM',
  ];
  const env = { PGPASSWORD: password, PGREQUIREAUTH: '!password,!md5', PGCONNECT_TIMEOUT: String(connectSeconds) };
  const command = { argv, env, maxOutputChars: 64 * 1024 };
  if (secret === undefined) return command;
  return {
    ...command,
    argv: [...throughPipe, ...argv],
    env: { ...env, PGSERVICEFILE: serviceFile, PGSERVICE: 'secrets' },
    input: formatServiceFiles(serviceFile, { secrets: Object.fromEntries(secret) }).get(serviceFile) ?? '',
  };
}
