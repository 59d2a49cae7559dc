// A real server works without what SELinux and FIPS mode deny.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { startServerArgv, stopServerArgv } from '../../../../bootstrap/server/commands.ts';
import { listLogrotateFiles } from '../../../../bootstrap/server/server-log.ts';
import { formatBlockChecksumsSql } from '../../../../feed/rules/rows/checksum-sql.ts';
import { pairTables } from '../../../../feed/rules/rows/table-pair.ts';
import { withEffectiveUser } from '../../../../lib/host/identity.ts';
import { removeStaleSocket } from '../../../../lib/postgres/server/stale-socket.ts';
import { ourAgent } from '../../../harness/agent/programs.ts';
import { asSuperuser, create, must, type Server } from '../../../harness/bootstrap/server.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { installPackages } from '../../../harness/suite/debian-packages.ts';
import { waitUntil } from '../../../harness/waiting.ts';

function startByAgent({ root, port, bindir }: Server, pgdata: string): Promise<string> {
  const parameters = {
    pgctl: `${bindir}/pg_ctl`,
    psql: `${bindir}/psql`,
    pgdata,
    pgport: port,
    socketdir: root,
    tmpdir: `${root}/tmp`,
    start_opt: `-k ${root}`,
    CRM_meta_timeout: 600_000,
  };
  const variables = Object.entries(parameters).map(([name, value]) => `OCF_RESKEY_${name}=${value}`);
  return must(['env', 'OCF_RESOURCE_INSTANCE=postgresql', ...variables, ourAgent(), 'start']);
}

/** A pid that another process has taken makes the lock file as fatal as a foreign label does. */
async function startOverStaleSocket(server: Server): Promise<void> {
  const { root, port } = server;
  const context = await create(server);
  const { data } = context.layout;
  const lockFile = join(root, `.s.PGSQL.${port}.lock`);
  const lock = readFileSync(lockFile, 'utf8');
  const { uid, gid } = statSync(lockFile);
  await must(stopServerArgv(context, data));
  const other = spawn('sleep', ['infinity'], { uid, gid, cwd: '/' });
  try {
    withEffectiveUser({ uid, gid }, () => {
      writeFileSync(lockFile, lock.replace(/^\d+/, String(other.pid)));
      removeStaleSocket(root, { data: join(root, 'other'), port });
    });
    assert.ok(existsSync(lockFile), 'the lock file of another server was removed');
    await assert.rejects(
      must(startServerArgv(context, data, [`unix_socket_directories=${root}`, 'logging_collector=off'])),
      /already exists/,
    );
    await startByAgent(server, data);
    assert.equal(await asSuperuser(server, 'select 1'), '1\n');
  } finally {
    other.kill();
  }
}

function keepForeignSockets({ root }: Server): Promise<void> {
  const user = { uid: 65534, gid: 65534 };
  const shared = mkdtempSync(join(root, 'shared-'));
  chmodSync(shared, 0o1777);
  const ownLock = join(shared, '.s.PGSQL.2.lock');
  writeFileSync(ownLock, '4711\n/data\n');
  chownSync(ownLock, user.uid, user.gid);
  symlinkSync(ownLock, join(shared, '.s.PGSQL.1.lock'));
  writeFileSync(join(shared, '.s.PGSQL.2'), '');
  for (const port of [1, 2]) withEffectiveUser(user, () => removeStaleSocket(shared, { data: '/data', port }));
  assert.deepEqual(readdirSync(shared), ['.s.PGSQL.1.lock', '.s.PGSQL.2']);
  return Promise.resolve();
}

async function rotateLog(server: Server): Promise<void> {
  installPackages({ logrotate: '/usr/sbin/logrotate' });
  const { spec, layout } = await create(server, {
    log: { rotate: 'logrotate' },
    settings: { cluster_name: '15/main' },
  });
  const [file] = listLogrotateFiles(spec, { ...layout, bindir: '/nonexistent' });
  const [config, log] = [join(server.root, 'logrotate.conf'), join(layout.data, 'log/postgresql.log')];
  const isLogged = async (text: string): Promise<boolean> => {
    await asSuperuser(server, `do $$ begin raise log '${text}'; end $$`);
    return readFileSync(log, 'utf8').includes(text);
  };
  writeFileSync(config, file?.content ?? '', { mode: 0o644 });
  await waitUntil('the server logs', () => isLogged('before the rotation'), 120);
  await must(['logrotate', '--force', `--state=${config}.state`, config]);
  await waitUntil('the server logs to the new file', () => isLogged('after the rotation'), 120);
  assert.match(readFileSync(`${log}.1`, 'utf8'), /before the rotation/);
}

async function compareWithoutMd5(server: Server): Promise<void> {
  await create(server);
  await asSuperuser(
    server,
    `alter function md5(text) rename to refused; alter function md5(bytea) rename to refused; create table vms as select 1 as id, 'a' as name`,
  );
  const table = {
    name: 'vms',
    columns: { id: 'integer', name: 'text' },
    generated: [],
    required: [],
    identity: ['id'],
    key: ['id'],
    isOwned: true,
    isParent: false,
    bytes: 0,
  };
  const pair = pairTables({ region: table, global: table }, {}, 'true');
  const readChecksum = (name: string): Promise<string> =>
    asSuperuser(server, `update vms set name = '${name}'; ${formatBlockChecksumsSql(pair, 'region', 'values')}`);
  const first = await readChecksum('ä\\x');
  assert.notEqual(await readChecksum('ö\\x'), first);
  assert.equal(await readChecksum('ä\\x'), first);
}

export const serverCases: readonly Case<Server>[] = [
  {
    name: 'EL: the agent starts a server whose socket has a stale lock file',
    level: 'full',
    play: startOverStaleSocket,
  },
  {
    name: 'EL: the socket and the link of another user stay, and cause no error',
    level: 'release',
    play: keepForeignSockets,
  },
  { name: 'EL: logrotate makes the server open a new log, without pg_ctl', level: 'full', play: rotateLog },
  { name: 'EL: the feed compares rows on a server without MD5', level: 'full', play: compareWithoutMd5 },
];
