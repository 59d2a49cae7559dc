import { describe, expect, it } from '@jest/globals';
import { listLogrotateFiles } from '../../../../bootstrap/server/server-log.ts';
import { findConsistencyProblems } from '../../../../region/file/consistency.ts';
import type { HostFacts } from '../../../../bootstrap/look/facts.ts';
import { listGoals } from '../../../../bootstrap/plan.ts';
import { listRegionFindings } from '../../../../bootstrap/preflight/preflight.ts';
import { findArchiveMount } from '../../../../region/inventory/mounts.ts';
import { deriveNodeStorage } from '../../../../bootstrap/storage/mounts.ts';
import { listRouteFiles } from '../../../../bootstrap/network/routes.ts';
import { reachGoals } from '../../../../bootstrap/engine/goal-loop.ts';
import { formatServerSettings } from '../../../../bootstrap/server/server-settings.ts';
import { createSpawnExec } from '../../../../lib/host/processes/spawn.ts';
import { findInStory, endsTheSame } from '../killed-anywhere.ts';
import { aContext, aFile, aSpec, PretendHosts } from '../pretend-hosts.ts';
import { buildLookRequest } from '../../../../bootstrap/look/look-request.ts';
import { lookCall } from '../../../../bootstrap/look/call.ts';
import { formatDiskCall } from '../../../../bootstrap/storage/block-device.ts';
import { buildCallCommand } from '../../../../lib/host/node-calls/call.ts';
import { parseLook } from '../../../harness/bootstrap/look.ts';

const route = { to: '10.19.8.0/21', via: '10.18.11.1', device: 'eth1' };
const mount = { from: 'filer:/vol/wal' };
const everything = {
  nodes: aFile.nodes.map((node) => ({ ...node, routes: [route] })),
  storage: { device: '/dev/sdb', lvm: { group: 'vg_data', volume: 'pgsql' } },
  postgres: { ...aFile.postgres, archive: { directory: '/srv/wal', mount }, log: { rotate: 'logrotate', keep: 30 } },
};
const spec = aSpec(everything);
const context = aContext(spec);
const run = (hosts: PretendHosts) => reachGoals(listGoals(context), hosts.facts, hosts);

function bare(): PretendHosts {
  const hosts = new PretendHosts(context);
  for (const host of Object.values(hosts.hosts)) host.storage = { state: 'blank' };
  return hosts;
}

async function made(): Promise<PretendHosts> {
  const hosts = bare();
  expect(await run(hosts)).toMatchObject({ ended: 'done' });
  hosts.story.length = 0;
  return hosts;
}

describe('a region whose nodes are prepared', () => {
  it('is made, killed anywhere, to the same end; a second run executes nothing', async () => {
    const whole = bare();
    expect(await run(whole)).toMatchObject({ ended: 'done' });
    expect(await run(whole)).toMatchObject({ ended: 'done', executed: 0 });
    await endsTheSame(whole, bare, run);
  });

  it('has its storage before there is anything in it', async () => {
    const hosts = bare();
    await run(hosts);
    const at = (text: string) => findInStory(hosts, text);
    expect(at('at /var/lib/postgresql, at every boot')).toBeGreaterThan(
      at('format /dev/vg_data/pgsql on /dev/sdb with ext4'),
    );
    expect(at('replication.pgpass')).toBeGreaterThan(at('change the owner of /var/lib/postgresql to postgres'));
    expect(at('mount filer:/vol/wal')).toBeGreaterThan(at('add the routes'));
  });

  it.each<[string, (hosts: PretendHosts) => void, string[]]>([
    [
      'a route that is gone',
      (h) => void (h.host('db2').routes = []),
      ['db2: reload systemd', 'db2: enable the routes', 'db2: add the routes'],
    ],
    [
      'an archive that is not mounted',
      (h) =>
        void (h.host('db1').folders = {
          ...h.host('db1').folders,
          '/srv/wal': { fstab: mount.from, owner: 'root', mode: '0755' },
        }),
      ['db1: mount filer:/vol/wal at /srv/wal, at every boot', 'db1: change the owner of /srv/wal to postgres'],
    ],
    [
      'an archive that others may read',
      (h) =>
        void (h.host('db1').folders = {
          ...h.host('db1').folders,
          '/srv/wal': { from: mount.from, fstab: mount.from, owner: 'postgres', mode: '0755' },
        }),
      ['db1: mount filer:/vol/wal at /srv/wal, at every boot', 'db1: change the owner of /srv/wal to postgres'],
    ],
    [
      'an archive with a stale handle',
      (h) =>
        void (h.host('db1').folders = {
          ...h.host('db1').folders,
          '/srv/wal': { from: mount.from, fstab: mount.from, fault: 'stale', owner: '', mode: '' },
        }),
      ['db1: mount filer:/vol/wal at /srv/wal, at every boot', 'db1: change the owner of /srv/wal to postgres'],
    ],
    [
      'an edited logrotate file',
      (h) => h.change('db1', '/etc/logrotate.d/cfha-postgresql'),
      [
        'db1: test the new files with logrotate',
        'db1: write /etc/logrotate.d/cfha-postgresql, the log rotation of PostgreSQL',
      ],
    ],
  ])('gets %s back, and nothing else', async (_, drift, expected) => {
    const hosts = await made();
    drift(hosts);
    expect(await run(hosts)).toMatchObject({ ended: 'done' });
    expect(hosts.story).toEqual(expected);
  });

  it('runs no command on a mount whose server does not answer', async () => {
    const hosts = await made();
    const silent = { from: mount.from, fstab: mount.from, fault: 'silent', owner: '', mode: '' } as const;
    hosts.host('db1').folders = { ...hosts.host('db1').folders, '/srv/wal': silent };
    expect(JSON.stringify(await run(hosts))).toContain('db1: /srv/wal does not answer');
    expect(hosts.story).toEqual([]);
  });

  it('is left alone in all of it unless the file asks for it', () => {
    const ids = listGoals(aContext()).map(({ id }) => id);
    expect(ids.filter((id) => /storage|mounted|logrotate/.test(id))).toEqual([]);
  });
});

describe('before anything is changed', () => {
  const found = (changes: Partial<HostFacts>) => {
    const hosts = bare();
    Object.assign(hosts.host('db2'), changes);
    return listRegionFindings(context, { facts: hosts.facts, probes: {}, ports: {} }).map(({ code }) => code);
  };
  it.each<[string, Partial<HostFacts>, string[]]>([
    ['a blank device', {}, []],
    ['no device', { storage: { state: 'absent' } }, ['STORAGE_ABSENT']],
    ['a device with foreign data', { storage: { state: 'foreign', is: 'disk xfs old' } }, ['STORAGE_NOT_BLANK']],
    ['a device of this region’s node, not yet mounted', { storage: { state: 'made', mounted: false } }, []],
    [
      'data that are elsewhere',
      { data: { state: 'ours', region: 'dc1', version: 15, systemId: '7001' } },
      ['DATA_MISSING', 'STORAGE_LATE'],
    ],
    [
      'another mount at the archive',
      { folders: { '/srv/wal': { from: 'other:/vol', owner: 'root', mode: '0755' } } },
      ['MOUNT_TAKEN'],
    ],
    [
      'another line in fstab',
      { folders: { '/srv/wal': { fstab: 'other:/vol', owner: 'root', mode: '0755' } } },
      ['MOUNT_TAKEN'],
    ],
    [
      'the mount that is wanted',
      { folders: { '/srv/wal': { from: mount.from, fstab: mount.from, owner: 'root', mode: '0755' } } },
      [],
    ],
  ])('%s is reported', (_, changes, expected) => expect(found(changes)).toEqual(expected));
});

describe('what is prepared', () => {
  it('has mount options that let neither a boot nor a stop hang on a filer', () => {
    expect(findArchiveMount(spec)).toMatchObject({
      type: 'nfs',
      options: expect.stringMatching(/^nofail,_netdev,bg,soft,.*,context=.*:postgresql_db_t:/) as unknown,
    });
    const local = aSpec({
      postgres: {
        ...aFile.postgres,
        archive: { directory: '/srv/wal', mount: { from: '/dev/sdc1', type: 'ext4', options: 'noatime' } },
      },
    });
    expect(findArchiveMount(local)).toMatchObject({ type: 'ext4', options: 'noatime' });
  });

  it('has a UUID for each region’s node, by which its file system is known again', () => {
    const uuid = (name: string, region = 'dc1') => deriveNodeStorage({ ...spec, region }, context.layout, name)?.uuid;
    expect(uuid('db1')).toMatch(/^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-8[0-9a-f]{3}-[0-9a-f]{12}$/);
    expect(new Set([uuid('db1'), uuid('db2'), uuid('db1', 'dc2')]).size).toBe(3);
    expect(uuid('db1')).toBe(uuid('db1'));
  });

  it('has routes of each node by itself', () => {
    const [script, unit] = listRouteFiles({
      name: 'db1',
      address: '10.77.0.11',
      routes: [route, { to: '10.0.0.0/8', via: '10.18.11.2' }],
    });
    expect(script?.content).toContain(
      'ip route replace 10.19.8.0/21 via 10.18.11.1 dev eth1 proto static\nip route replace 10.0.0.0/8 via 10.18.11.2 proto static\n',
    );
    expect(unit?.content).toContain('Before=remote-fs-pre.target');
  });

  it('has one log file for logrotate, and the server told to begin a new one', () => {
    expect(formatServerSettings(spec, context.layout)).toContain("log_filename = 'postgresql.log'");
    const [file] = listLogrotateFiles(context.spec, context.layout);
    expect(file?.content).toMatch(/rotate 30\n[^]*-ef '?\/var\/lib\/postgresql\/15\/main/);
    expect(file?.content).not.toContain('copytruncate');
  });

  it.each([
    ['a mount without a directory', { mount, archive_command: '/bin/a %p', restore_command: '/bin/a %f %p' }, 1],
    ['a mount alone', { mount }, 1],
    ['a mount with its directory', { directory: '/srv/wal', mount, keep_days: 7 }, 0],
  ])('from %s is checked', (_, archive, problems) => {
    expect(findConsistencyProblems({ ...aFile, postgres: { ...aFile.postgres, archive } })).toHaveLength(problems);
  });
});

describe('the calls', () => {
  const exec = createSpawnExec();
  it('refuse a device that is none, and change nothing', async () => {
    const storage = deriveNodeStorage(aSpec({ storage: { device: '/dev/no-such-device' } }), context.layout, 'db1');
    if (storage === undefined) throw new Error('no storage');
    const result = await exec(buildCallCommand(formatDiskCall, storage));
    expect(result).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('/dev/no-such-device is not blank: nothing was done') as unknown,
    });
  });

  it('look, on this host, whatever is missing here', async () => {
    const odd = { ...everything, storage: { device: '/dev/no-such-device' } };
    const request = buildLookRequest(aSpec(odd), { ...context.layout, data: '/no/such/data' }, 'db1');
    const host = parseLook(await exec(buildCallCommand(lookCall, request)));
    expect(host.storage).toEqual({ state: 'absent', mounted: false, is: '' });
    expect(host.folders?.['/srv/wal']).not.toHaveProperty('fstab');
  });
});
