// cfha serve
import { declareCommand } from '../declaration.ts';
import { unattendedOptions } from '../options/job.ts';
import { commaListOption, declareSwitch, declareText } from '../options/values.ts';

const endpointOptions = {
  address: { ...declareText('Address to listen on'), default: '', defaultDescription: 'all IPv4 and IPv6 addresses' },
  port: { type: 'number', default: 8008, describe: 'Port to listen on' },
  allow: {
    ...commaListOption,
    default: '',
    defaultDescription: 'all, but only on the health paths',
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
    defaultDescription: 'cfha_health',
  },
} as const;

/**
 * The command does not call `terminal()`, whose signal handlers would end the service with exit code 130 instead of 0.
 */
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
    ...unattendedOptions,
  },
  check: ({ install, uninstall, plan, json }) => {
    if (install && uninstall) return '--install and --uninstall exclude each other';
    if ((plan || json) && !install && !uninstall) return '--plan and --json need --install or --uninstall';
    return true;
  },
  examples: [
    ['cfha serve --install', 'on every server, as root'],
    ['cfha serve --install --allow 10.77.0.0/24', 'only for that network, which also gets /metrics and /status'],
    ['cfha serve --install --tls-cert /etc/cfha-serve.pem', 'the same over HTTPS'],
    ['curl -i http://db1:8008/primary', '200 if db1 is a writable primary, otherwise 503 and the cause'],
    ['xdg-open http://db1:8008/ui', 'the status page, in a browser'],
  ],
  exitCodes: { 0: 'ended by a signal, or installed', 1: 'failed', 2: 'an option or the user is invalid' },
  run: async ({ install, uninstall, sql, ...options }, { output }) => {
    if (sql) {
      const { healthRoleSql } = await import('../../lib/postgres/server/health-role.ts');
      output.out(healthRoleSql);
      return 0;
    }
    const health = await import('../../status/serve/command.ts');
    const problem = health.findInvalidOption(options);
    if (problem !== undefined) {
      output.err(`cfha: ${problem}. See cfha serve --help\n`);
      return 2;
    }
    if (install || uninstall) {
      const { performChange } = await import('../../lib/command/change.ts');
      const { proposeInstallation, proposeRemoval } = await import('../../status/serve/installation.ts');
      const { isSiteHost, isSingleServerSite } = await import('../../sites/status/own-site.ts');
      const plan = install
        ? () => proposeInstallation({ ...options, isSite: isSiteHost(), isSingleServer: isSingleServerSite() }, output)
        : proposeRemoval;
      return performChange({ plan, consent: 'implied' }, options, output);
    }
    const { isOwnGateOpen } = await import('../../sites/gate/own-gate.ts');
    return health.serveCommand(options, isOwnGateOpen, output);
  },
});
