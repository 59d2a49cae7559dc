// Starts the former primary under the distribution's own unit, with the clients' addresses.
import { globSync } from 'node:fs';
import * as z from 'zod';
import type { Removal } from '../../../../lib/node/procedure/removal-record.ts';
import { writeFileArgv } from '../../../../lib/host/files/transfer.ts';
import { findLastLine } from '../../../../lib/host/hosts.ts';
import { defineNodeCall } from '../../../../lib/host/node-calls/call.ts';
import { runChecked } from '../../../../lib/host/processes/checked.ts';
import { unitFilePath } from '../../../../lib/host/processes/systemd.ts';
import { formatUnit, startAtBoot } from '../../../../lib/host/system-files/unit-text.ts';
import type { Storage } from '../../../../lib/postgres/data/layout.ts';
import { findPackaging } from '../../../../lib/postgres/packagings.ts';
import { quoteConfigValue } from '../../../../lib/postgres/settings/config-text.ts';
import { callOn, readNodeLayout, type ConnectedRegion } from '../../region.ts';
import { failIf } from '../plan.ts';
import { readSetting } from './settings.ts';

export const addressUnit = 'postgresql-address.service';
const comment = 'Written by cfha remove. This file is yours now.';

type File = Readonly<Record<'path' | 'owner' | 'content', string>>;

export function findServiceName({ bindir, version, instance }: Removal): string {
  return instance === undefined ? findPackaging(bindir, version).unit : `postgresql@${version}-${instance}.service`;
}

/** Unlike a file of the network's configuration, a unit works with every distribution. */
function formatAddressUnit({ addresses }: Removal): string {
  const commands = addresses.map(({ address, prefix, device }) => {
    const place = [`${address}/${prefix}`, 'dev', device];
    const flags = address.includes(':') ? ['nodad', 'preferred_lft', '0'] : [];
    return {
      ExecStart: ['/sbin/ip', 'address', 'replace', ...place, ...flags],
      ExecStop: ['/sbin/ip', 'address', 'delete', ...place],
    };
  });
  return formatUnit({
    comment,
    Unit: {
      Description: 'Addresses at which clients reach PostgreSQL',
      Wants: 'network-online.target',
      After: 'network-online.target',
    },
    Service: [{ Type: 'oneshot', RemainAfterExit: 'yes' }, ...commands],
    Install: startAtBoot,
  });
}

/** The boot does not wait for a disk with the option nofail, which that of `postgres.wal` has. */
export function listUnitFiles(
  removal: Removal,
  { wal, tablespaces }: Pick<Storage, 'wal' | 'tablespaces'>,
): readonly File[] {
  const directories = [removal.data, wal.path, ...tablespaces.map(({ location }) => location)];
  const dropIn = formatUnit({
    comment,
    Unit: { After: `${addressUnit} remote-fs.target`, RequiresMountsFor: directories },
    ...(removal.instance === undefined && { Service: { Environment: [`PGDATA=${removal.data}`] } }),
  });
  return [
    { path: unitFilePath(addressUnit), owner: 'root', content: formatAddressUnit(removal) },
    { path: unitFilePath(`${findServiceName(removal)}.d/data.conf`), owner: 'root', content: dropIn },
  ];
}

/** The settings stay in their place, because pg_createcluster would move them away from the files that they include. */
async function listDebianFiles(region: ConnectedRegion, removal: Removal): Promise<readonly File[]> {
  const { version, instance, data, config, port } = removal;
  if (instance === undefined) return [];
  const folder = `/etc/postgresql/${version}/${instance}`;
  const content = `# ${comment}
port = ${port}
include ${quoteConfigValue(config)}
data_directory = ${quoteConfigValue(data)}
hba_file = ${quoteConfigValue(await readSetting(region, removal, 'hba_file'))}
ident_file = ${quoteConfigValue(await readSetting(region, removal, 'ident_file'))}
external_pid_file = '/var/run/postgresql/${version}-${instance}.pid'
`;
  return [
    { path: `${folder}/start.conf`, owner: 'postgres', content: 'auto\n' },
    { path: `${folder}/postgresql.conf`, owner: 'postgres', content },
  ].filter(({ path }) => path !== config);
}

export const startUnitsCall = defineNodeCall({
  name: 'start-plain-units',
  request: z.object({ units: z.array(z.string()) }),
  answer: z.void(),
  run: async ({ units }, { exec }) => {
    const enable = ['systemctl', '--quiet', 'enable', '--now'] as const;
    await runChecked(exec, ['systemctl', 'daemon-reload']);
    await runChecked(exec, [...enable, ...units]);
    // Debian's postgresql.service starts all instances, so it is enabled only if there is no other one.
    if (globSync('/etc/postgresql/*/*/postgresql.conf').length === 1)
      await runChecked(exec, [...enable, 'postgresql.service']);
    await runChecked(exec, ['sync', '-f', '/etc']);
  },
});

export async function startPlainServer(region: ConnectedRegion, removal: Removal): Promise<void> {
  const { primary, config } = removal;
  const units = listUnitFiles(removal, await readNodeLayout(region, primary, { from: removal, config }));
  for (const { path, owner, content } of [...units, ...(await listDebianFiles(region, removal))]) {
    const argv = writeFileArgv({ path, owner, mode: '0644', bytes: Buffer.byteLength(content) });
    const { code, stderr, failure } = await region.hosts.run(primary, { argv, input: content, timeoutMs: 660_000 });
    failIf(code !== 0, `${primary}: ${path} cannot be written: ${failure ?? findLastLine(stderr) ?? ''}`);
  }
  await callOn(region, primary, startUnitsCall, { units: [addressUnit, findServiceName(removal)] });
}
