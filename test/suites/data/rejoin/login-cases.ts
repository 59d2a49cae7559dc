// A replication role that is locked out of a primary whose commits wait for a standby.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { listLoginRepairs } from '../../../../bootstrap/database/role-changes.ts';
import { formatServerFactsSql } from '../../../../bootstrap/server/facts.ts';
import { startPrimary } from '../../../harness/backup/servers.ts';
import { must, postgres, sql, type Instance } from '../../../harness/postgres/instance.ts';
import type { ProductionCase, Stage } from '../../../harness/production/stage.ts';
import { expect, waitUntil } from '../../../harness/waiting.ts';
import { aContext } from '../../../unit/bootstrap/pretend-hosts.ts';
import { factsOf } from '../../../harness/bootstrap/look.ts';

function runScript({ rig, folder }: Instance, text: string): Promise<string> {
  const file = join(folder, 'script.sql');
  writeFileSync(file, text);
  return must(rig, ['psql', '-XAtq', '-v', 'ON_ERROR_STOP=1', '-h', folder, '-f', file]);
}

async function repairLogin(stage: Stage): Promise<void> {
  const context = aContext();
  const server = await startPrimary(stage, "password_encryption = 'scram-sha-256'");
  const commit = (text: string) => sql(server, `set synchronous_commit = local; ${text}`);
  const mayLogIn = async (password = 'secret') => {
    const conninfo = `host=${server.folder} dbname=postgres user=replicator password=${password}`;
    const logins = [conninfo, `${conninfo} replication=true`].map((to) =>
      postgres(server.rig, ['psql', '-Xc', 'SHOW port', to]),
    );
    return (await Promise.all(logins)).every(({ code }) => code === 0);
  };
  await commit("create role replicator login replication password 'secret'");
  writeFileSync(
    join(server.data, 'pg_hba.conf'),
    'local all,replication replicator scram-sha-256\nlocal all all trust\n',
  );
  await sql(server, "alter system set synchronous_standby_names = 'absent'");
  await sql(server, 'select pg_reload_conf()');
  await waitUntil('a password is needed', async () => !(await mayLogIn('wrong')), 30);
  for (const harm of ["valid until '2020-01-01'", 'nologin', 'noreplication', 'connection limit 0']) {
    await commit(`alter role replicator ${harm}`);
    expect(!(await mayLogIn()), `${harm} does not lock the role out`);
    const host = factsOf({ postgres: { server: await runScript(server, formatServerFactsSql(context.spec)) } });
    for (const { input = '' } of listLoginRepairs(context, { hosts: { db1: host } })) await runScript(server, input);
    expect(await mayLogIn(), `${harm} is not repaired`);
  }
}

export const loginCases: readonly ProductionCase[] = [
  { name: 'login: bootstrap lets a locked-out replication role in again', play: repairLogin },
];
