// Declares the keys of /etc/cfha/global.yaml, the configuration of a pair of sites. docs/sites/sites-by-hand.md
// describes them.
import * as z from 'zod';
import { declareSshKeys, userNameSchema } from '../../lib/config-file/ssh-values.ts';
import { duration, megabytes } from '../../lib/config-file/unit-values.ts';
import { passwordMethods } from '../../lib/postgres/client/authentication.ts';
import { fenceAgentName, fenceOptions, machinesByNode } from '../../lib/config-file/fence-values.ts';
import { ipv4Address as address } from '../../lib/config-file/network-values.ts';
import {
  absolutePath,
  filePath,
  integer,
  key,
  mapping,
  passwordSourceSchema,
  serverPath,
  text,
  trueOrFalse,
} from '../../lib/config-file/values.ts';
import { declareTurnOffKey } from '../../lib/config-file/turn-off-key.ts';

const roleNameSchema = text('a PostgreSQL role name: lower-case letters, digits and _', /^[a-z_][a-z0-9_]{0,62}$/);
const hostNameSchema = text(
  'a host name in lower case',
  /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?(\.[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)*$/,
);
const serviceNameDescription = 'the name of a systemd service without .service';

export const serverSection = mapping({
  host: key(hostNameSchema, 'name of the host'),
  address: key(address, 'IPv4 address of the host'),
});

const siteSection = mapping({
  host: key(hostNameSchema, 'name of the host, or of the region'),
  address: key(
    address,
    'IPv4 address of the host, or the virtual IP of the region; a host recognises which site it is by its address, else by its name',
  ),
  nodes: key(
    z
      .array(serverSection, { error: 'a list of nodes, each { host, address }' })
      .min(2, { error: 'at least two nodes' })
      .optional(),
    'the nodes of a site that is a region, with their names in Pacemaker',
    'the site is a single server',
  ),
});

const databaseSection = mapping({
  name: key(
    text('a database name: letters, digits, _ and -', /^[A-Za-z_][A-Za-z0-9_-]{0,62}$/),
    'database to which each site connects to check the other site',
  ),
  user: key(roleNameSchema, 'role with which each site logs in to check the other site'),
  replication_user: key(
    roleNameSchema.default('replicator'),
    'role for streaming replication, pg_basebackup and pg_rewind',
    'replicator',
  ),
  passfile: key(
    absolutePath,
    'password file with `user` and `replication_user` for both hosts; owned by `postgres.user`, mode 0600',
  ),
  ca: key(
    absolutePath.optional(),
    'certificate of the CA that has signed the certificates of both servers',
    'no verification',
  ),
  password_auth: key(
    z.enum(passwordMethods, { error: 'scram-sha-256, md5 or password' }).default('scram-sha-256'),
    'the weakest password method that the other site’s PostgreSQL may request: scram-sha-256, md5 or password',
    'scram-sha-256',
  ),
});

const postgresSection = mapping({
  programs: key(serverPath, 'directory with pg_ctl and the other PostgreSQL binaries'),
  data: key(serverPath, 'data directory, which must not be a mount point itself'),
  port: key(integer(1024, 65535).default(5432), 'port of PostgreSQL', '5432'),
  user: key(userNameSchema.default('postgres'), 'operating system user that runs PostgreSQL', 'postgres'),
  service: key(
    text(serviceNameDescription, /^[A-Za-z0-9_.@:\\-]{1,200}$/).refine((name) => !name.endsWith('.service'), {
      error: serviceNameDescription,
    }),
    'systemd service of PostgreSQL; cfha sites install decides whether it is enabled at boot; a region ignores this key',
  ),
});

const failoverSection = mapping({
  failures: key(
    integer(1, 100).default(2),
    'number of consecutive failed checks of the first site after which the second site is promoted',
    '2; in the sites file of a new pair 4, unless failed checks alone can promote a site',
  ),
  interval: key(
    duration('seconds', [1, 3600]).default(60),
    'seconds between two checks of the other site',
    '60; in the sites file of a new pair 2, with the same exception',
  ),
  max_loss: key(
    duration('seconds', [1, 31_536_000]).optional(),
    'seconds of commits that a takeover may lose, in addition to the time of the failed checks',
    '30',
  ),
  max_loss_mb: key(
    megabytes([1, 1_073_741_824]).optional(),
    'megabytes of WAL that a standby may be known to lack when it takes over',
    '16',
  ),
  rejoin: key(
    trueOrFalse.optional(),
    'true, in a pair with witnesses: a site becomes a standby again by itself, and either site takes over',
    'false',
  ),
  storage_timeout: key(
    duration('seconds', [0, 86_400])
      .refine((seconds) => seconds === 0 || seconds >= 15, { error: '0, or at least 15 seconds' })
      .optional(),
    'seconds without progress of its storage, after which a primary gives way to its standby; 0: never',
    '30',
  ),
  automatic: key(
    trueOrFalse.optional(),
    'in a pair without witnesses: with false, a site takes over only after `cfha confirm-off`; with true, a cut link leaves two primaries',
    'false in a sites file; a global.yaml without witnesses needs the key for its first installation',
  ),
});

const archiveSection = mapping({
  write: key(serverPath, 'directory into which each site archives while it is the primary'),
  read: key(serverPath, 'directory at which each site reads the other site’s archive, or a mirror of it'),
  days: key(
    duration('days', [1, 3650]).default(7),
    'days for which WAL files are kept at least, counted back from the newest file',
    '7',
  ),
});

const gateSection = mapping({
  firewall: key(
    z.enum(['nftables', 'iptables', 'firewalld'], { error: 'nftables, iptables or firewalld' }).default('nftables'),
    'the host’s own firewall, in which cfha opens the port: nftables, iptables or firewalld',
    'nftables',
  ),
});

const failbackSection = mapping({
  folder: key(
    absolutePath.default('/var/lib/cfha/failback'),
    'the first site’s folder for the data that `cfha sites standby-release` sends in a failback; only root may write there',
    '/var/lib/cfha/failback',
  ),
});

const witnessesSection = mapping({
  port: key(integer(1024, 65535).default(5480), 'port on which the witnesses and the sites vote', '5480'),
  secret: key(
    mapping({ file: key(filePath, 'file with mode 0600; a relative path starts at the folder of global.yaml') }),
    'the secret of both sites; on a witness, the output of `cfha sites witness-secret ADDRESS`',
  ),
  lying: key(
    z.union([z.literal(0), z.literal(1)], { error: '0 or 1' }).optional(),
    'how many witnesses can give false answers without both sites accepting clients at the same time: 0 or 1',
    '1 with five witnesses or more, else 0',
  ),
  hosts: key(
    z.array(address, { error: 'a list of IPv4 addresses' }).refine((list) => list.length % 2 === 1, {
      error: 'an odd number of witnesses: an even number tolerates no additional failure',
    }),
    'IPv4 addresses of an odd number of other hosts, which run the voting service, `cfha sites keeper`',
  ),
});

const fencingSection = mapping({
  agent: key(fenceAgentName, 'fence agent, which must be installed on the second site'),
  options: key(fenceOptions, 'options of the agent, without password, action and machines', 'none'),
  password: key(passwordSourceSchema.optional(), 'password of the device', 'the device needs no password'),
  hosts: key(machinesByNode, 'the name of each site’s machine in the device, by the site’s host name'),
});

const sectionDefaultsText = 'the defaults of its keys';

export const pairSchema = mapping({
  first: key(siteSection, 'the site that normally runs the primary'),
  second: key(siteSection, 'the site that normally runs the standby'),
  database: key(databaseSection, 'how the sites log in to PostgreSQL'),
  postgres: key(postgresSection, 'the PostgreSQL installation, which must be the same on both sites'),
  failover: key(failoverSection.prefault({}), 'when the second site is promoted', sectionDefaultsText),
  archive: key(archiveSection.optional(), 'the WAL archives of both sites', 'no archive'),
  gate: key(gateSection.prefault({}), 'the packet filter for PostgreSQL’s port', sectionDefaultsText),
  ssh: key(
    declareSshKeys(absolutePath, 'root, or a user who may run `sudo cfha` without a password'),
    'login on the other site, for `switchover` and `standby-release`',
    sectionDefaultsText,
  ),
  failback: key(
    failbackSection.prefault({}),
    'the return of the primary’s role to the first site',
    sectionDefaultsText,
  ),
  fencing: key(fencingSection.optional(), 'the fence device for power cuts by `cfha verify`', 'no power drills'),
  witnesses: key(witnessesSection.optional(), 'the hosts that vote on which site may accept clients', 'no witnesses'),
  turn_off: declareTurnOffKey('watch'),
});

/** The content of a valid global.yaml, with the defaults of missing keys. */
export type PairSpec = z.infer<typeof pairSchema>;
