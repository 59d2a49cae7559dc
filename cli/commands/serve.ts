// cfha serve
import { declareCommand } from '../declaration.ts';
import { commaListOption, declareSwitch, declareText } from '../options/values.ts';

const endpointOptions = {
  address: { ...declareText('Address to listen on'), default: '', defaultDescription: 'all IPv4 and IPv6 addresses' },
  port: { type: 'number', default: 8008, describe: 'Port to listen on' },
  allow: {
    ...commaListOption,
    default: '',
    defaultDescription: 'all',
    describe: 'Networks whose requests are answered, besides this host: 10.0.0.0/24,fd00::5',
  },
} as const;

const tlsFileOption = { type: 'string', requiresArg: true, default: '' } as const;

const tlsOptions = {
  'tls-cert': {
    ...tlsFileOption,
    defaultDescription: 'no TLS',
    describe: 'Answer over HTTPS, with this certificate (PEM)',
  },
  'tls-key': {
    ...tlsFileOption,
    defaultDescription: 'the file of --tls-cert',
    describe: 'Private key of the certificate',
  },
  'tls-client-ca': {
    ...tlsFileOption,
    defaultDescription: 'all clients',
    describe: 'Answer only clients with a certificate from this CA',
  },
} as const;

const postgresConnectionOptions = {
  socket: { ...declareText('Directory of PostgreSQL’s socket'), default: '/var/run/postgresql' },
  'server-port': { type: 'number', default: 5432, describe: 'Port of PostgreSQL' },
  database: { ...declareText('Database to connect to'), default: 'postgres' },
  user: {
    ...declareText('System user to run as, and role to connect as'),
    default: '',
    defaultDescription: 'cfha_health, or postgres if the server rejects that role',
  },
} as const;

/** The command does not call `terminal()`, whose signal handlers would end the service with exit code 130 instead of 0. */
export const serveDeclaration = declareCommand({
  word: 'serve',
  summary: 'Serve the health endpoint: HTTP answers for load balancers and monitoring',
  group: 'service',
  target: 'node',
  effect: 'changes hosts',
  options: {
    ...endpointOptions,
    ...tlsOptions,
    ...postgresConnectionOptions,
    sql: declareSwitch('Print the SQL that creates the role cfha_health and the function that this role calls'),
    install: declareSwitch('Create and start a systemd unit with these options'),
    uninstall: declareSwitch('Stop and remove the systemd unit'),
  },
  examples: [
    ['cfha serve --install', 'on every server, as root'],
    ['cfha serve --install --tls-cert /etc/cfha-serve.pem', 'the same over HTTPS'],
    ['curl -i http://db1:8008/primary', '200 if db1 is a writable primary, otherwise 503 and the cause'],
  ],
  exitCodes: { 0: 'ended by a signal, or installed', 1: 'failed', 2: 'an option or the user is invalid' },
  run: async ({ install, uninstall, sql, ...options }, { output }) => {
    if (sql) {
      const { healthRoleSql } = await import('../../lib/postgres/server/health-role.ts');
      output.out(healthRoleSql);
      return 0;
    }
    const health = await import('../../health/command.ts');
    const problem =
      install && uninstall ? '--install and --uninstall exclude each other' : health.findInvalidOption(options);
    if (problem !== undefined) {
      output.err(`cfha: ${problem}. See cfha serve --help\n`);
      return 2;
    }
    if (uninstall) return health.serveUninstallCommand(output);
    if (install) {
      const { isSiteHost } = await import('../../sites/status/recorder.ts');
      return health.serveInstallCommand({ ...options, isSite: isSiteHost() }, output);
    }
    const { isOwnGateOpen } = await import('../../sites/gate/own-gate.ts');
    return health.serveCommand(options, isOwnGateOpen, output);
  },
});
