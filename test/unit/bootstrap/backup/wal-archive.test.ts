import { describe, expect, it } from '@jest/globals';
import { formatArchiveSettings, listArchiveConfigFiles } from '../../../../bootstrap/backup/archive/files.ts';
import { findConsistencyProblems } from '../../../../region/file/consistency.ts';
import { buildDesiredConfiguration } from '../../../../bootstrap/cluster/cib/desired-configuration.ts';
import { listGoals } from '../../../../bootstrap/plan.ts';
import { reachGoals } from '../../../../bootstrap/engine/goal-loop.ts';
import { regionFileSchema } from '../../../../region/file/schema.ts';
import { parseWalSettings } from '../../../../backup/wal/settings.ts';
import { endsTheSame } from '../killed-anywhere.ts';
import { aContext, aFile, aSpec, PretendHosts } from '../pretend-hosts.ts';
import { buildLookRequest } from '../../../../bootstrap/look/look-request.ts';
import { factsOf } from '../../../harness/bootstrap/look.ts';

const withArchive = (archive: object) => ({ postgres: { ...aFile.postgres, archive } });
const shared = aContext(aSpec(withArchive({ directory: '/srv/wal' })));
const own = { archive_command: `/usr/bin/wal-g wal-push "%p"`, restore_command: '/usr/bin/wal-g wal-fetch %f %p' };
const run = (context: typeof shared, hosts: PretendHosts) => reachGoals(listGoals(context), hosts.facts, hosts);

describe('a region with a WAL archive', () => {
  it('is made of bare hosts, and needs nothing when it is made again', async () => {
    const hosts = new PretendHosts(shared);
    expect(await run(shared, hosts)).toMatchObject({ ended: 'done' });
    expect(await run(shared, hosts)).toMatchObject({ ended: 'done', executed: 0 });
    expect(hosts.story).toContain('db1: mark the directory as the WAL archive of the region');
  });

  it('killed before any command and made again ends the same', async () => {
    const whole = new PretendHosts(shared);
    await run(shared, whole);
    await endsTheSame(
      whole,
      () => new PretendHosts(shared),
      (hosts) => run(shared, hosts),
    );
  });

  it('is not made if the nodes do not see the same directory, and says so', async () => {
    const hosts = new PretendHosts(shared);
    hosts.sharing = ['db1'];
    const outcome = await run(shared, hosts);
    expect(outcome).toMatchObject({ ended: 'failed', report: { goal: 'archive/ready' } });
    expect(JSON.stringify(outcome)).toContain('db2: /srv/wal is not the archive of db1');
  });

  it('does not take another system’s archive', async () => {
    const hosts = new PretendHosts(shared);
    for (const host of Object.values(hosts.hosts)) host.archive = { systemId: '42', id: 'x' };
    expect(JSON.stringify(await run(shared, hosts))).toContain('the archive of another database system, 42');
  });

  it('has it in the server’s settings, in those of the agent, and in wal.conf as cfha wal reads it', () => {
    const { spec, layout } = shared;
    expect(formatArchiveSettings(spec)).toContain(
      `archive_command = 'CFHA_WAL_AHEAD=on /usr/sbin/cfha wal archive %p %f'\n`,
    );
    const [database] = buildDesiredConfiguration(spec, layout).resources.filter(({ id }) => id === 'postgresql');
    expect(database?.attributes['restore_command']).toBe('/usr/sbin/cfha wal restore %f %p');
    const [conf, service, timer] = listArchiveConfigFiles(spec, layout);
    expect(parseWalSettings(conf?.content ?? '')).toMatchObject({
      directory: '/srv/wal',
      keepDays: 3,
      data: layout.data,
    });
    expect(service?.content).toMatch(/User=postgres\nExecStart=\/usr\/sbin\/cfha wal prune\n/);
    expect(timer?.content).toContain('OnCalendar=hourly');
    expect(buildLookRequest(spec, layout).node.postgres.archive).toBe('/srv/wal');
  });

  it('has none unless the file says so', () => {
    const { spec, layout } = aContext();
    expect([formatArchiveSettings(spec), listArchiveConfigFiles(spec, layout)]).toEqual(['', []]);
    expect(JSON.stringify(buildDesiredConfiguration(spec, layout))).not.toContain('restore_command');
    expect(listGoals(aContext()).some(({ id }) => id.startsWith('archive/'))).toBe(false);
  });
});

describe('an administrator’s own commands', () => {
  const context = aContext(aSpec(withArchive(own)));

  it('are used as they are, and must be there for the server’s user to run', async () => {
    expect(formatArchiveSettings(context.spec)).toContain(`archive_command = '/usr/bin/wal-g wal-push "%p"'`);
    const hosts = new PretendHosts(context);
    expect(JSON.stringify(await run(context, hosts))).toContain(
      '/usr/bin/wal-g does not exist, or postgres cannot run it',
    );
    for (const host of Object.values(hosts.hosts)) host.runnablePrograms = ['/usr/bin/wal-g'];
    expect(await run(context, hosts)).toMatchObject({ ended: 'done' });
    expect(listGoals(context).map(({ id }) => id)).not.toContain('archive/timer');
  });

  it('are quoted for the server’s settings', () => {
    const odd = aSpec(withArchive({ ...own, archive_command: `/bin/sh -c 'a\\b %p'` }));
    expect(formatArchiveSettings(odd)).toContain(`archive_command = '/bin/sh -c ''a\\\\b %p'''`);
  });

  it.each([
    ['without a place for the file', { ...own, archive_command: '/usr/bin/wal-g wal-push' }],
    ['without an absolute path', { ...own, restore_command: 'wal-g wal-fetch %f %p' }],
    ['of two lines', { ...own, restore_command: '/usr/bin/wal-g %f\n%p' }],
    ['that restores without a name', { ...own, restore_command: '/usr/bin/wal-g wal-fetch %p' }],
  ])('%s are refused', (_, archive) => {
    expect(regionFileSchema.safeParse({ ...aFile, ...withArchive(archive) }).success).toBe(false);
  });
});

it.each(['none', 'zstd'])('the nodes get the compression %s', (compression) => {
  const { spec, layout } = aContext(aSpec(withArchive({ directory: '/srv/wal', compression })));
  const [conf] = listArchiveConfigFiles(spec, layout);
  expect(parseWalSettings(conf?.content ?? '').compression).toBe(compression);
});

describe('what is wrong between the keys', () => {
  it.each([
    [{ directory: '/srv/wal' }],
    [{ directory: '/srv/wal', keep_days: 7 }],
    [{ directory: '/srv/wal', keepDays: 7 }],
    [{ directory: '/srv/wal', compression: 'zstd' }],
    [own],
  ])('%j is right', (archive) => expect(findConsistencyProblems({ ...aFile, ...withArchive(archive) })).toEqual([]));

  it.each([
    [{}],
    [{ keep_days: 7 }],
    [{ archive_command: own.archive_command }],
    [{ directory: '/srv/wal', ...own }],
    [{ directory: '/srv/wal', keep_days: 7, keepDays: 8 }],
    [{ keep_days: 1, ...own }],
    [{ compression: 'zstd', ...own }],
  ])('%j is not', (archive) =>
    expect(findConsistencyProblems({ ...aFile, ...withArchive(archive) })).toMatchObject([
      { path: 'postgres.archive' },
    ]),
  );

  it('the agent’s parameter beside it is not, either', () => {
    const postgres = { ...withArchive(own).postgres, parameters: { restore_command: 'cp' } };
    expect(findConsistencyProblems({ ...aFile, postgres })).toMatchObject([
      { path: 'postgres.parameters.restore_command' },
    ]);
  });
});

it('a host’s answer about its archive is read, and a damaged mark is none', () => {
  const read = (identity: string) => factsOf({ postgres: { archive: { identity, hasBackup: false } } }).archive;
  expect(read('{"systemId":"7","id":"abc"}\n')).toEqual({ systemId: '7', id: 'abc' });
  for (const bad of ['', '{', '{"systemId":7}']) expect(read(bad)).toBeUndefined();
});
