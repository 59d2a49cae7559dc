// Makes a server behave like the database of a ManageIQ appliance, and finds room for the region that replaces it.
import assert from 'node:assert/strict';
import { chownSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { RegionContext } from '../../../../bootstrap/context.ts';
import { startServerArgv } from '../../../../bootstrap/server/commands.ts';
import { makeFolder } from '../../../harness/backup/servers.ts';
import { asSuperuser, must, reach, type Server } from '../../../harness/bootstrap/server.ts';
import type { World } from '../../../harness/feed/servers.ts';
import { selfSigned } from '../../../harness/postgres/certificate.ts';
import { port, start, stop, type Instance } from '../../../harness/postgres/instance.ts';

const access = 'local all all trust\nhostssl all all all md5\nhost replication all all md5\n';

/**
 * Restarts a server so that it admits sessions only with TLS. Returns the path of its certificate, which names another
 * host.
 */
export async function requireTls(server: Instance, settings = 'ssl = on'): Promise<string> {
  const { key, cert } = selfSigned();
  for (const [name, text] of Object.entries({ 'server.key': key, 'server.crt': cert, 'pg_hba.conf': access })) {
    writeFileSync(join(server.data, name), text, { mode: 0o600 });
    chownSync(join(server.data, name), server.rig.owner.uid, server.rig.owner.gid);
  }
  await stop(server, 'fast');
  await start(server, settings);
  return join(server.data, 'server.crt');
}

/** Returns the place of a region's first instance, which stops with the world. */
export function addRegion({ rig, root, servers }: World): Server & Instance {
  const name = `region${servers.length}`;
  const folder = join(root, name);
  makeFolder(folder);
  const instance = { name, rig, folder, data: join(folder, 'main') };
  servers.push(instance, { ...instance, data: `${instance.data}.cfha-new` });
  return { ...instance, root: folder, port, bindir: rig.programs };
}

/**
 * Builds the instance by bootstrap's commands, and starts it without TCP. Returns the summaries and notes of the
 * commands.
 */
export async function buildRegion(context: RegionContext): Promise<string> {
  const { data } = context.layout;
  const done = await reach(context);
  await must(startServerArgv(context, data, [`unix_socket_directories=${dirname(data)}`, 'listen_addresses=']));
  return done.join('\n');
}

export async function isOwnerSuperuser(region: Server): Promise<boolean> {
  return (await asSuperuser(region, "select rolsuper from pg_roles where rolname = 'cloudforms'")) === 't\n';
}

export async function expectSettings(region: Server, wanted: Readonly<Record<string, string>>): Promise<void> {
  const found = await asSuperuser(
    region,
    `select json_object_agg(name, current_setting(name)) from unnest('{${Object.keys(wanted).join()}}'::text[]) name`,
  );
  assert.deepEqual(JSON.parse(found), wanted);
}
