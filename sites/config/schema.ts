// Declares the keys of /etc/cfha/global.yaml, the configuration of a pair of sites. docs/sites.md describes them.
import * as z from 'zod';
import { passwordMethods } from '../../lib/postgres/client/authentication.ts';
import { ipv4Address as address } from '../../lib/config-file/network-values.ts';
import { absolutePath, filePath, key, mapping, text, integer } from '../../lib/config-file/values.ts';

const roleName = text('a PostgreSQL role name: lower-case letters, digits and _', /^[a-z_][a-z0-9_]{0,62}$/);
const hostName = text(
  'a host name in lower case',
  /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?(\.[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)*$/,
);
const userName = text('the name of a user', /^[a-z_][a-z0-9_.-]{0,31}$/);
const serviceName = 'the name of a systemd service without .service';

const site = mapping({
  host: key(hostName, 'name of the host'),
  address: key(address, 'address of the host; a host finds its site by address, then by name'),
});

const database = mapping({
  name: key(
    text('a database name: letters, digits, _ and -', /^[A-Za-z_][A-Za-z0-9_-]{0,62}$/),
    'database of the checks',
  ),
  user: key(roleName, 'role of the checks'),
  replication_user: key(
    roleName.default('replicator'),
    'role of the standby, pg_basebackup and pg_rewind',
    'replicator',
  ),
  passfile: key(absolutePath, 'passwords of both roles for both hosts; of PostgreSQL’s user, mode 0600'),
  ca: key(absolutePath.optional(), 'certificate of the CA of both servers', 'no verification'),
  password_auth: key(
    z.enum(passwordMethods, { error: 'scram-sha-256, md5 or password' }).default('scram-sha-256'),
    'the weakest password method for the other site’s server: scram-sha-256, md5 or password',
    'scram-sha-256',
  ),
});

const postgres = mapping({
  programs: key(absolutePath, 'folder of pg_ctl and the other programs'),
  data: key(absolutePath, 'data directory, which must not be a mount point itself'),
  port: key(integer(1024, 65535).default(5432), 'port of the server', '5432'),
  user: key(userName.default('postgres'), 'user that runs the server', 'postgres'),
  service: key(
    text(serviceName, /^[A-Za-z0-9_.@:\\-]{1,200}$/).refine((name) => !name.endsWith('.service'), {
      error: serviceName,
    }),
    'systemd service of the server, which must be disabled at boot on the first site',
  ),
});

const failover = mapping({
  failures: key(integer(1, 100).default(2), 'failed checks of the first site before the second takes over', '2'),
  interval: key(integer(1, 3600).default(60), 'seconds between two checks', '60'),
});

const archive = mapping({
  write: key(absolutePath, 'directory of the archive on the first site'),
  read: key(absolutePath, 'the same directory, as the second site sees it'),
  days: key(integer(1, 3650).default(7), 'days to keep files, counted back from the newest', '7'),
});

const gate = mapping({
  firewall: key(
    z.enum(['nftables', 'iptables', 'firewalld'], { error: 'nftables, iptables or firewalld' }).default('nftables'),
    'program of the host’s other rules: nftables, iptables or firewalld',
    'nftables',
  ),
});

const ssh = mapping({
  user: key(userName.default('root'), 'root, or a user who may run `sudo cfha` without a password', 'root'),
  port: key(integer(1, 65535).default(22), 'port of sshd', '22'),
  identity: key(absolutePath.optional(), 'private key', 'any key that fits'),
  known_hosts: key(
    absolutePath.optional(),
    'file that must contain the other site’s host key',
    'a new key is accepted, a changed one never',
  ),
});

const failback = mapping({
  folder: key(
    absolutePath.default('/var/lib/cfha/failback'),
    'the first site’s folder for the backup of `standby-release`; only root may write there',
    '/var/lib/cfha/failback',
  ),
});

const witnesses = mapping({
  port: key(integer(1024, 65535).default(5480), 'port of the voters, also on the sites', '5480'),
  secret: key(
    mapping({ file: key(filePath, 'file with mode 0600; a relative path starts at the folder of global.yaml') }),
    'the secret of both sites; on a witness, what `cfha sites witness-secret ADDRESS` prints',
  ),
  lying: key(
    z.union([z.literal(0), z.literal(1)], { error: '0 or 1' }).optional(),
    'how many witnesses may lie without two gates being open: 0 or 1',
    '1 with five witnesses or more, else 0',
  ),
  hosts: key(
    z.array(address, { error: 'a list of IPv4 addresses' }).refine((list) => list.length % 2 === 1, {
      error: 'an odd number of witnesses: one more does not make a majority surer',
    }),
    'IPv4 addresses of an odd number of other hosts, which run `cfha sites keeper`',
  ),
});

const innerDefaults = 'the defaults of its keys';

export const pairSchema = mapping({
  first: key(site, 'the site of the primary when all is well'),
  second: key(site, 'the site of the standby when all is well'),
  database: key(database, 'how the sites log in to PostgreSQL'),
  postgres: key(postgres, 'the server, which is the same on both sites'),
  failover: key(failover.prefault({}), 'when the second site takes over', innerDefaults),
  archive: key(archive.optional(), 'the first site’s WAL archive', 'no archive'),
  gate: key(gate.prefault({}), 'the guard of PostgreSQL’s port', innerDefaults),
  ssh: key(ssh.prefault({}), 'login on the other site, for `switchover` and `standby-release`', innerDefaults),
  failback: key(failback.prefault({}), 'the way back to the first site', innerDefaults),
  witnesses: key(witnesses.optional(), 'the hosts that vote on the lease', 'no witnesses'),
});

/** The content of a valid global.yaml, with the defaults of missing keys. */
export type PairSpec = z.infer<typeof pairSchema>;
