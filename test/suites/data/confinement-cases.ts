// A confined program changes only its own directories, whatever path it uses.
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { localExec } from '../../../lib/host/processes/spawn.ts';
import { confineArgv, type ConfinedView } from '../../../lib/postgres/second-server/confinement.ts';
import { asPostgres, makeFolder } from '../../harness/backup/servers.ts';
import { expectOnlyChanges } from '../../harness/production/guard.ts';
import { mountVolume, type ProductionCase, type Stage } from '../../harness/production/stage.ts';
import { expect } from '../../harness/waiting.ts';

async function expectRun(view: ConfinedView, script: string, [wanted, says]: readonly [number, RegExp]): Promise<void> {
  const argv = confineArgv({ ...view, user: 'postgres' }, ['sh', '-euc', script]);
  const { code, stdout, stderr } = await localExec({ argv, timeoutMs: 600_000 });
  expect(code === wanted && says.test(stdout + stderr), `${script}: exit code ${String(code)}\n${stdout}${stderr}`);
}

/** The user postgres owns all directories, so only the confinement protects them. */
function makeFolders({ root }: Stage) {
  const folders = { own: `${root}/own`, shown: `${root}/shown`, live: `${root}/live data`, side: `${root}/side` };
  for (const folder of Object.values(folders)) {
    makeFolder(folder);
    asPostgres('sh', '-c', 'echo "${1##*/}" >"$1/file"', 'sh', folder);
  }
  return folders;
}

async function confineWrites(stage: Stage): Promise<void> {
  const { own, shown, live, side } = makeFolders(stage);
  asPostgres('ln', '-s', live, `${own}/absolute`);
  asPostgres('ln', '-s', '../shown', `${own}/relative`);
  mountVolume(stage.rig, `${own}/volume`);
  const view = { writable: [own], programs: [], readable: [shown, `${side}/file`, `${stage.root}/missing`] };
  const targets = [`${live}/file`, `${own}/absolute/file`, `${own}/relative/file`, `${own}/../new`, `${side}/file`];
  await expectOnlyChanges(stage, [own], async () => {
    await expectRun(view, `cat ${shown}/file ${side}/file; id -un`, [0, /^shown\nside\npostgres\n$/]);
    await expectRun(view, `echo kept >${own}/volume/new; touch /tmp/private`, [0, /^$/]);
    for (const target of [...targets, `${shown}/file`, `${shown}/new`])
      await expectRun(view, `echo changed | tee '${target}'`, [1, /Read-only|No such file|Permission denied/]);
    await expectRun(view, `ln ${shown}/file ${own}/hard`, [1, /cross-device/]);
    await expectRun(view, 'readlink /proc/self/ns/net', [
      0,
      new RegExp(`^net:.(?!${statSync('/proc/self/ns/net').ino}])`),
    ]);
  });
  expect(readFileSync(`${own}/volume/new`, 'utf8') === 'kept\n', 'a write below a mount has not arrived');
}

/** The suite has private mounts, so no other process sees this /opt. */
async function showLinkedPrograms(stage: Stage): Promise<void> {
  const { own, shown, side } = makeFolders(stage);
  asPostgres('ln', '-s', shown, `${side}/postgresql`);
  execFileSync('mount', ['--bind', side, '/opt']);
  try {
    await expectRun({ writable: [own], programs: ['/opt/postgresql/bin'] }, 'cat /opt/postgresql/file', [
      0,
      /^shown\n$/,
    ]);
  } finally {
    execFileSync('umount', ['/opt']);
  }
}

/** The mount at hidden/inner lies under a later one, so no path leads to it. */
async function showMounts(stage: Stage): Promise<void> {
  const { own, side } = makeFolders(stage);
  const view = { writable: [own], programs: [] };
  execFileSync('mount', ['--bind', side, '/opt']);
  try {
    for (const points of [
      ['/opt/a 1', '/opt/a 1/b'],
      ['/opt/hidden/inner', '/opt/hidden'],
    ]) {
      for (const point of points) mountVolume(stage.rig, point);
      writeFileSync('/opt/a 1/b/library', 'mounted');
      await expectRun(view, "cat '/opt/a 1/b/library'", [0, /^mounted$/]);
      for (const point of ['/opt/a 1', points[1]])
        await expectRun(view, `touch '${point ?? ''}/new'`, [1, /Read-only/]);
    }
    asPostgres('touch', '/opt/a 1/b/outside');
  } finally {
    execFileSync('umount', ['--lazy', '/opt']);
  }
}

async function showLinkedFiles(stage: Stage): Promise<void> {
  const { own, shown, live, side } = makeFolders(stage);
  const prefix = join(stage.root, 'prefix');
  makeFolder(prefix);
  asPostgres('truncate', '--size=20000000', `${live}/large`);
  const links = [
    [`${prefix}/chain`, `${side}/step`],
    [`${side}/step`, '../live data/large'],
    [`${prefix}/folder`, '../shown'],
    [`${shown}/inner`, `${side}/file`],
    [`${prefix}/broken`, `${side}/missing`],
    [`${prefix}/loop`, 'loop'],
  ] as const;
  for (const [link, target] of links) asPostgres('ln', '-s', target, link);
  const view = { writable: [own], programs: [`${prefix}/bin`] };
  await expectRun(view, `cd ${prefix}; wc -c <chain; cat folder/file folder/inner`, [0, /^20000000\nshown\nside\n$/]);
  for (const name of ['chain', 'folder/new', 'folder/inner'])
    await expectRun(view, `touch ${prefix}/${name}`, [1, /Read-only/]);
  await expectRun(view, `cat '${live}/file'`, [1, /No such file/]);
}

async function refuseViews(stage: Stage): Promise<void> {
  const { own, side } = makeFolders(stage);
  const closed = join(stage.root, 'closed');
  mkdirSync(closed, { mode: 0o700 });
  writeFileSync(`${side}/private`, '', { mode: 0o600 });
  const expectRefusal = (view: Partial<ConfinedView>, says: RegExp) =>
    expectRun({ writable: [own], programs: [], ...view }, `touch ${own}/ran`, [125, says]);
  await expectOnlyChanges(stage, [], async () => {
    await expectRefusal({ writable: [own, closed] }, /postgres cannot use/);
    await expectRefusal({ writable: [own, `${side}/../side`] }, /not a plain absolute path/);
    await expectRefusal({ writable: [own, { source: side, target: `${own}/inner` }] }, /overlaps/);
    await expectRefusal({ readable: [`${side}/private`] }, /postgres cannot read/);
  });
}

async function confineTablespace(stage: Stage): Promise<void> {
  const { own, live, side } = makeFolders(stage);
  const { programs } = stage.rig;
  const create = `echo "CREATE TABLESPACE t LOCATION '${live}'" | ${programs}/postgres --single -F -D ${own}/data -c exit_on_error=on postgres`;
  const view = { writable: [own], programs: [programs] };
  await expectOnlyChanges(stage, [own, side], async () => {
    await expectRun(view, `${programs}/initdb -N --no-locale ${own}/data`, [0, /Success/]);
    await expectRun(view, create, [1, /directory ".*live data" does not exist/]);
    await expectRun({ ...view, writable: [own, { source: side, target: live }] }, create, [0, /^/]);
  });
  expect(asPostgres('ls', side).includes('PG_'), 'the tablespace is not in its private directory');
}

export const confinementCases: readonly ProductionCase[] = [
  { name: 'confinement: programs behind a link are visible', versions: [15], play: showLinkedPrograms },
  {
    name: 'confinement: mounts below /opt are visible, and read-only',
    versions: [15],
    play: showMounts,
  },
  {
    name: 'confinement: what the installation links to is visible, and read-only',
    versions: [15],
    play: showLinkedFiles,
  },
  { name: 'confinement: no path or link leads a write outside', versions: [15], play: confineWrites },
  { name: 'confinement: a view that cannot be made runs nothing', versions: [15], play: refuseViews },
  { name: 'confinement: a new tablespace gets a private directory, or none', play: confineTablespace },
];
