// cfha serve
import type { Argv } from 'yargs';
import type { CommandContext } from '../context.ts';
import { formatExitCodes } from '../help.ts';
import { commaListOption } from '../option-values.ts';

/**
 * Adds `cfha serve`. The command does not call `terminal()`, whose signal handlers would end the service with exit code 130 instead of 0.
 */
export function addServeCommand(program: Argv, { output, exitWith }: CommandContext): Argv {
  return program.command(
    'serve',
    'Serve the health endpoint: HTTP answers for load balancers and monitoring',
    (command) =>
      addPostgresConnectionOptions(addTlsOptions(addEndpointOptions(command)))
        .option('sql', {
          type: 'boolean',
          default: false,
          describe: 'Print the SQL that creates the role cfha_health and the function that this role calls',
        })
        .option('install', {
          type: 'boolean',
          default: false,
          describe: 'Create and start a systemd unit with these options',
        })
        .option('uninstall', { type: 'boolean', default: false, describe: 'Stop and remove the systemd unit' })
        .example('$0 serve --install', 'on every server, as root')
        .example('$0 serve --install --tls-cert /etc/cfha-serve.pem', 'the same over HTTPS')
        .example('curl -i http://db1:8008/primary', '200 if db1 is a writable primary, otherwise 503 and the cause')
        .epilogue(
          formatExitCodes({ 0: 'ended by a signal, or installed', 1: 'failed', 2: 'an option or the user is invalid' }),
        ),
    async ({ install, uninstall, sql, ...options }) => {
      if (sql) {
        const { healthRoleSql } = await import('../../lib/postgres/server/health-role.ts');
        output.out(healthRoleSql);
        return exitWith(0);
      }
      const health = await import('../../health/command.ts');
      const problem =
        install && uninstall ? '--install and --uninstall exclude each other' : health.findInvalidOption(options);
      if (problem !== undefined) {
        output.err(`cfha: ${problem}. See cfha serve --help\n`);
        return exitWith(2);
      }
      if (uninstall) return exitWith(await health.serveUninstallCommand(output));
      if (install) {
        const { isSiteHost } = await import('../../sites/status/recorder.ts');
        return exitWith(await health.serveInstallCommand({ ...options, isSite: isSiteHost() }, output));
      }
      const { isOwnGateOpen } = await import('../../sites/gate/own-gate.ts');
      exitWith(await health.serveCommand(options, isOwnGateOpen, output));
    },
  );
}

function addEndpointOptions<T>(command: Argv<T>) {
  return command
    .option('address', {
      type: 'string',
      requiresArg: true,
      default: '',
      defaultDescription: 'all IPv4 and IPv6 addresses',
      describe: 'Address to listen on',
    })
    .option('port', { type: 'number', default: 8008, describe: 'Port to listen on' })
    .option('allow', {
      ...commaListOption,
      default: '',
      defaultDescription: 'all',
      describe: 'Networks whose requests are answered, besides this host: 10.0.0.0/24,fd00::5',
    });
}

function addTlsOptions<T>(command: Argv<T>) {
  const file = { type: 'string', requiresArg: true, default: '' } as const;
  return command
    .option('tls-cert', {
      ...file,
      defaultDescription: 'no TLS',
      describe: 'Answer over HTTPS, with this certificate (PEM)',
    })
    .option('tls-key', {
      ...file,
      defaultDescription: 'the file of --tls-cert',
      describe: 'Private key of the certificate',
    })
    .option('tls-client-ca', {
      ...file,
      defaultDescription: 'all clients',
      describe: 'Answer only clients with a certificate from this CA',
    });
}

function addPostgresConnectionOptions<T>(command: Argv<T>) {
  return command
    .option('socket', {
      type: 'string',
      requiresArg: true,
      default: '/var/run/postgresql',
      describe: 'Directory of PostgreSQL’s socket',
    })
    .option('server-port', { type: 'number', default: 5432, describe: 'Port of PostgreSQL' })
    .option('database', { type: 'string', requiresArg: true, default: 'postgres', describe: 'Database to connect to' })
    .option('user', {
      type: 'string',
      requiresArg: true,
      default: '',
      defaultDescription: 'cfha_health, or postgres if the server rejects that role',
      describe: 'System user to run as, and role to connect as',
    });
}
