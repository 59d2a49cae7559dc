// cfha lb
import type { RegionSpec } from '../../region/file/schema.ts';
import type { LoadBalancerRegion } from '../../bootstrap/lb/region.ts';
import { isAddress, parseAddressRange } from '../../lib/host/network/address.ts';
import type { Output } from '../../lib/host/terminal.ts';
import { declareCommand } from '../declaration.ts';
import { regionFilePositional } from '../options/shared.ts';
import { declareText } from '../options/values.ts';

const programs = ['haproxy', 'keepalived', 'pgbouncer'] as const;

export const lbDeclaration = declareCommand({
  word: 'lb',
  summary: 'Print the configuration of HAProxy, keepalived or PgBouncer for the clients of a region',
  group: 'build',
  target: 'none',
  effect: 'reads',
  positionals: {
    program: { choices: programs, demandOption: true, describe: 'The balancer or pooler' },
    file: regionFilePositional,
  },
  options: {
    'health-port': {
      type: 'number',
      requiresArg: true,
      defaultDescription: 'monitoring.port, or 8008',
      describe: 'Port of cfha serve',
    },
    appliance: {
      type: 'array',
      string: true,
      requiresArg: true,
      default: [],
      describe: 'Addresses of the ManageIQ appliances with the user interface (haproxy)',
    },
    address: declareText(
      'Address that two hosts with HAProxy share, with its prefix, such as 10.0.0.50/24 (keepalived)',
    ),
    device: { ...declareText('Network device for --address (keepalived)'), default: 'eth0' },
  },
  examples: [
    ['cfha lb haproxy region.yaml >/etc/haproxy/haproxy.cfg', 'writers at port 5432, readers at 5433'],
    ['cfha lb haproxy region.yaml --appliance 10.0.0.21 10.0.0.22', 'also the user interface at port 443'],
    ['cfha lb keepalived region.yaml --address 10.0.0.50/24', 'for two hosts with HAProxy'],
  ],
  exitCodes: { 0: 'printed', 2: 'invalid call or region file' },
  note: 'Settings of clients: docs/build/clients.md',
  run: (options, { output }) => printConfiguration(options, output),
});

type BalancerArguments = {
  readonly program: (typeof programs)[number];
  readonly file: string;
  readonly healthPort: number | undefined;
  readonly appliance: readonly string[];
  readonly address: string | undefined;
  readonly device: string;
};

async function printConfiguration(options: BalancerArguments, output: Output): Promise<0 | 2> {
  const problem = findOptionProblem(options);
  if (problem !== undefined) return refuse(problem, output);
  const { readRegionFileWithoutPasswords } = await import('../../region/file/file-without-passwords.ts');
  const read = readRegionFileWithoutPasswords(options.file, output);
  if (read === undefined) return 2;
  const { isTlsUnknown } = await import('../../region/file/region-file.ts');
  if (options.program === 'pgbouncer' && isTlsUnknown(read))
    return refuse(
      `${options.file} does not say whether the region has TLS: add "tls: { issue: internal }" or "tls: none"`,
      output,
    );
  const { region: name, nodes, vip, postgres } = read.spec;
  const region: LoadBalancerRegion = {
    name,
    nodes,
    vip: vip.address,
    port: postgres.port,
    ...getHealthCheckSettings(read.spec, options.healthPort),
    databases: [postgres.database.name, ...postgres.databases.map((database) => database.name)],
    appliances: options.appliance,
    ...getPoolerSettings(read.spec),
  };
  const refusal = await findConfigurationProblem(options, region);
  if (refusal !== undefined) return refuse(refusal, output);
  output.out(await formatConfiguration(options, region));
  return 0;
}

function refuse(problem: string, { err }: Output): 2 {
  err(`cfha: ${problem}\n`);
  return 2;
}

async function findConfigurationProblem(
  { program, address = '', device }: BalancerArguments,
  region: LoadBalancerRegion,
): Promise<string | undefined> {
  const problems = await import('../../bootstrap/lb/problems.ts');
  switch (program) {
    case 'haproxy':
      return problems.findHaproxyProblem(region);
    case 'keepalived':
      return problems.findKeepalivedProblem({ region: region.name, address, device });
    case 'pgbouncer':
      return problems.findPgbouncerProblem(region);
  }
}

function getHealthCheckSettings(
  { monitoring }: RegionSpec,
  port: number | undefined,
): Pick<LoadBalancerRegion, 'healthPort' | 'healthTls'> {
  const tls = monitoring?.tls;
  return {
    healthPort: port ?? monitoring?.port ?? 8008,
    healthTls: tls === undefined ? 'none' : tls.client_ca === undefined ? 'server' : 'both',
  };
}

function getPoolerSettings({
  tls,
  nodes,
  postgres,
  poolers,
}: RegionSpec): Pick<LoadBalancerRegion, 'sslmode' | 'connections' | 'poolers'> {
  // Only a certificate that cfha has issued is sure to name the virtual IP.
  const withOwnCa = nodes.some((node) => node.tls !== undefined) ? 'verify-ca' : undefined;
  return {
    sslmode: tls === undefined ? withOwnCa : 'verify-full',
    connections: Number(postgres.settings['max_connections'] ?? 100),
    poolers: poolers && { port: poolers.port, user: poolers.user, keepsSessions: postgres.application === 'manageiq' },
  };
}

async function formatConfiguration(
  { program, address = '', device }: BalancerArguments,
  region: LoadBalancerRegion,
): Promise<string> {
  switch (program) {
    case 'haproxy':
      return (await import('../../bootstrap/lb/haproxy.ts')).formatHaproxyConfiguration(region);
    case 'keepalived':
      return (await import('../../bootstrap/lb/keepalived.ts')).formatKeepalivedConfiguration({
        region: region.name,
        address,
        device,
      });
    case 'pgbouncer':
      return (await import('../../bootstrap/lb/pgbouncer.ts')).formatPgbouncerConfiguration(region);
  }
}

/** Returns the first invalid option and its expected value; undefined if all are valid. */
function findOptionProblem(options: BalancerArguments): string | undefined {
  const { healthPort = 8008, appliance, device } = options;
  const wrong = appliance.find((each) => !isAddress(each));
  if (wrong !== undefined) return `--appliance ${wrong} is not an IP address, such as 10.0.0.21`;
  if (!Number.isInteger(healthPort) || healthPort < 1 || healthPort > 65535)
    return '--health-port must be a whole number from 1 to 65535';
  if (!/^[\w.:-]{1,15}$/.test(device)) return `--device ${device} is not the name of a network device, such as eth0`;
  return options.program === 'keepalived' ? findKeepalivedAddressProblem(options.address) : undefined;
}

function findKeepalivedAddressProblem(address = ''): string | undefined {
  return parseAddressRange(address) !== undefined && /\/\d+$/.test(address)
    ? undefined
    : 'cfha lb keepalived needs --address ADDRESS/PREFIX, such as 10.0.0.50/24: the address that two hosts with HAProxy share';
}
