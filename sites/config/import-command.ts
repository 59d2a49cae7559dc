// `cfha sites import`: converts the configuration of Red Hat's `pgsql-*` failover scripts, which cfha replaces, and
// prints the result as a global.yaml.
import { lookup } from 'node:dns/promises';
import { formatImportedConfig, parseSysconfig, scriptLibraryFile } from './import-sysconfig.ts';
import { exists, readText } from '../../lib/host/files/disk.ts';
import { readSmallFile } from '../../lib/host/files/transfer.ts';
import { findUser } from '../../lib/host/identity.ts';
import { createSpawnExec } from '../../lib/host/processes/spawn.ts';
import type { Terminal } from '../../lib/host/terminal.ts';
import { listSupportedPackagings, type Packaging } from '../../lib/postgres/packagings.ts';

async function lookUpAddress(host: string | undefined): Promise<string | undefined> {
  if (host === undefined) return undefined;
  return lookup(host, 4).then(
    ({ address }) => address,
    () => undefined,
  );
}

/**
 * Returns the bindir, data directory and systemd service of an installed PostgreSQL version. Prefers a version that has
 * a data directory, then the newest version. Each value is `?` if no version is installed.
 */
function findInstalledServer(): Pick<Packaging, 'programs' | 'data' | 'service'> {
  const installed = listSupportedPackagings().filter(({ programs }) => exists(`${programs}/postgres`));
  const unknown = { programs: '?', data: '?', service: '?' };
  const { programs, data, service } =
    installed.find((one) => exists(`${one.data}/PG_VERSION`)) ?? installed[0] ?? unknown;
  return { programs, data, service };
}

/**
 * Prints a global.yaml to standard output, and the problems of the imported file to standard error. Returns 2 if that
 * file cannot be read.
 */
export async function importCommand(file: string, { out, err }: Pick<Terminal, 'out' | 'err'>): Promise<number> {
  const read = readSmallFile(file);
  if ('problem' in read) {
    err(`cfha: ${file} ${read.problem}\n`);
    return 2;
  }
  const sysconfig = parseSysconfig(read.text, readText(scriptLibraryFile));
  for (const problem of sysconfig.problems) err(`${file}: ${problem}\n`);
  const { PRIMARY_HOST, STANDBY_HOST } = sysconfig.values;
  const [first, second] = await Promise.all([PRIMARY_HOST, STANDBY_HOST].map(lookUpAddress));
  const user = await findUser('postgres', createSpawnExec());
  const home = user?.home ?? '/var/lib/pgsql';
  if (sysconfig.values.PGSQL_HOME !== undefined)
    err(
      `${file}: PGSQL_HOME is ignored: postgres.data and database.passfile are the defaults of this host. Correct them if PostgreSQL has other directories\n`,
    );
  const hasIptablesRules = exists('/etc/sysconfig/iptables');
  out(
    formatImportedConfig(sysconfig, { addresses: { first, second }, ...findInstalledServer(), home, hasIptablesRules }),
  );
  return 0;
}
