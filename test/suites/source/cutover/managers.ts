// Programs that keep an old server running, and so start it again after a cutover.
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { OldServer } from '../../../harness/move/old-server.ts';
import { fetchPackages } from '../../../harness/testbed/disks/packages.ts';
import { adminAddress } from '../../../harness/testbed/layout.ts';
import { must } from '../../../harness/testbed/processes.ts';
import { waitUntil } from '../../../harness/waiting.ts';

/** Starts a program on the administrator's host, until the test ends. */
export type Launch = (argv: readonly string[]) => void;

export type Manager = Readonly<{
  /** Runs a command of the manager that cfha has printed. */
  run: (command: string) => Promise<unknown>;
  /** Makes the manager try all it can to get a primary. */
  insist: () => Promise<unknown>;
}>;

const untilWritable = (old: OldServer) => waitUntil('the manager runs the old server', old.isWritable, 120);

/** Like Docker's `restart: always`. */
export async function superviseInLoop(old: OldServer, launch: Launch): Promise<Manager> {
  await old.run('pg_ctl', '-D', old.data, 'stop');
  launch(
    old.asPostgres(
      'sh',
      '-c',
      'while :; do "$0"/postgres -D "$1" >>"$1.log" 2>&1; sleep 0.5; done',
      old.bindir,
      old.data,
    ),
  );
  await untilWritable(old);
  return { run: (command) => Promise.reject(new Error(`no manager runs ${command}`)), insist: () => Promise.resolve() };
}

/** Unpacks Debian's packages, because an installation would start services on this machine. */
async function unpackPatroni({ folder }: OldServer): Promise<string> {
  const root = join(folder, 'patroni');
  const names = ['patroni', 'python3-etcd', 'etcd-server'];
  await fetchPackages({ suite: 'bookworm', names, folder: root, status: '/var/lib/dpkg/status' });
  for (const name of readdirSync(root).filter((one) => one.endsWith('.deb')))
    await must('dpkg-deb', ['-x', join(root, name), root]);
  return root;
}

/** Patroni takes the running server over, and manages its settings and slots from then on. */
export async function superviseByPatroni(old: OldServer, launch: Launch): Promise<Manager> {
  const { stage, folder, data, bindir } = old;
  const root = await unpackPatroni(old);
  const etcd = 'http://127.0.0.1:2379';
  launch([
    `${root}/usr/bin/etcd`,
    '--data-dir',
    `${root}/etcd`,
    '--listen-client-urls',
    etcd,
    '--advertise-client-urls',
    etcd,
  ]);
  const login = { username: 'postgres', password: stage.region.passwords.cloudforms.secret };
  const ownSlots = [{ type: 'logical' }, { name: 'archiver' }, { name: 'forgotten' }];
  const configuration = {
    scope: 'old',
    name: 'old1',
    etcd3: { host: '127.0.0.1:2379' },
    restapi: { listen: `${adminAddress}:8008`, connect_address: `${adminAddress}:8008` },
    bootstrap: {
      dcs: {
        loop_wait: 2,
        retry_timeout: 20,
        ttl: 60,
        ignore_slots: ownSlots,
        postgresql: { parameters: { wal_level: 'logical' } },
      },
    },
    postgresql: {
      listen: `${adminAddress}:5432`,
      connect_address: `${adminAddress}:5432`,
      use_unix_socket: true,
      data_dir: data,
      bin_dir: bindir,
      pgpass: `${folder}/pgpass`,
      parameters: {
        unix_socket_directories: folder,
        hba_file: `${folder}/pg_hba.conf`,
        ident_file: `${folder}/pg_ident.conf`,
      },
      authentication: { superuser: login, replication: login },
    },
  };
  const file = join(folder, 'patroni.yml');
  writeFileSync(file, JSON.stringify(configuration));
  const environment = [
    `PYTHONPATH=${root}/usr/lib/python3/dist-packages`,
    `PATH=${root}/usr/bin:/usr/bin:/bin`,
    `PATRONICTL_CONFIG_FILE=${file}`,
    'PGDATABASE=postgres',
  ];
  launch(old.asPostgres('env', ...environment, 'sh', '-c', 'exec patroni "$0" >"$0.log" 2>&1', file));
  const run = (command: string) => stage.must('admin', old.asPostgres('env', ...environment, 'sh', '-c', command));
  await waitUntil('Patroni leads', async () => /Leader.*running/.test(await run('patronictl list || true')), 120);
  return { run, insist: () => run('patronictl resume --wait') };
}
