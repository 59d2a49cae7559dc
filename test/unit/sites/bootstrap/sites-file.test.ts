import { describe, expect, it } from '@jest/globals';
import { formatNewAccessFile } from '../../../../region/access/region-rules.ts';
import { formatFirewallScript } from '../../../../bootstrap/network/firewall.ts';
import { listPortOpenings } from '../../../../bootstrap/network/port-openings.ts';
import { listLabelledFolders } from '../../../../bootstrap/storage/selinux.ts';
import { listMounts } from '../../../../bootstrap/storage/mounts.ts';
import { listRequiredPrograms } from '../../../../bootstrap/hosts/survey.ts';
import { regionFileSchema } from '../../../../region/file/schema.ts';
import { findPassword } from '../../../../lib/postgres/client/passfile.ts';
import { aPairContext, aSitesFile, readSitesFile } from './pretend-pair.ts';

const { postgres, first, witnesses } = aSitesFile;
const archive = { write: '/srv/wal', read: '/srv/mirror' };

function listProblems(changes: object) {
  const read = readSitesFile(changes);
  return 'problems' in read ? read.problems : [];
}

describe('a sites file', () => {
  it.each([
    ['vip', { vip: { address: '10.77.0.100', prefix: 24 } }],
    ['backup', { backup: {}, archive: undefined }],
    ['backup.from', { backup: { from: 'standby' } }],
    ['backup.pgbackrest', { backup: { pgbackrest: 'main' } }],
    ['backup.barman', { backup: { barman: 'main' } }],
    ['backup.hour', { backup: { hour: 24 } }],
    [
      'first.mounts.read',
      { archive: { write: '/srv/wal' }, first: { ...first, mounts: { read: { from: 'filer:/wal' } } } },
    ],
    ['postgres.archive', { postgres: { ...postgres, archive: { directory: '/srv/wal' } } }],
    [
      'postgres.replication.mode',
      { postgres: { ...postgres, replication: { ...postgres.replication, mode: 'sync' } } },
    ],
    ['gate', { gate: { firewall: 'iptables' }, firewall: { program: 'iptables' } }],
    ['witnesses.hosts[0]', { witnesses: { ...witnesses, hosts: [first.address] } }],
    ['witnesses.secret.file', { witnesses: { ...witnesses, secret: { file: 'missing' } } }],
    ['first.routes[0].via', { first: { ...first, routes: [{ to: '10.1.0.0/16', via: 'fd00::1' }] } }],
    ['first.mounts', { archive: undefined, first: { ...first, mounts: {} } }],
    ['first.mounts.read.from', { archive, first: { ...first, mounts: { read: { from: 'a\nb' } } } }],
    ['archive.read', { archive: { ...archive, read: '/srv' }, first: { ...first, mounts: {} } }],
    ['postgres.settings.fsync', { postgres: { ...postgres, settings: { fsync: 'off' } } }],
  ])('is refused for %s, with the position of that key', (path, changes) => {
    expect(listProblems(changes)).toMatchObject([{ path, at: { line: expect.any(Number) } }]);
  });

  it('says why it refuses a key of a region', () => {
    expect(listProblems({ scan: {} })[0]?.expected).toBe('nothing: only a region has this key');
    expect(listProblems({ fencing: {} })).toMatchObject([{ expected: expect.stringContaining('power drills') }]);
  });

  it('mounts the own archive for writing, and the other site’s read-only', () => {
    const mounts = { write: { from: 'filer:/wal' }, read: { from: 'filer:/mirror', options: 'hard' } };
    const { spec, layout } = aPairContext({ archive, first: { ...first, mounts } });
    expect(listMounts(spec, layout, 'db1')).toMatchObject([
      { at: '/srv/wal', from: 'filer:/wal', type: 'nfs', mode: '0700' },
      { at: '/srv/mirror', options: 'hard,ro', mode: undefined },
    ]);
    expect(listMounts(spec, layout, 'db2')).toEqual([]);
    expect(listRequiredPrograms(spec)).toContain('mount.nfs');
  });

  it.each([
    [undefined, false],
    [{ from: 'filer:/wal' }, false],
    [{ from: '/dev/sdc' }, true],
  ])('labels for SELinux only an archive that is known to be local: %j', (write, isLabelled) => {
    const { spec, layout } = aPairContext({ archive, first: { ...first, mounts: { write } } });
    expect(listLabelledFolders(spec, layout, 'db1').includes('/srv/wal')).toBe(isLabelled);
  });

  it('gives global.yaml the paths of the sites, and no path of the administrator’s host', () => {
    expect(aPairContext({ tls: { issue: 'internal' } }).config).toMatchObject({
      database: { name: 'vmdb', user: 'app', ca: '/var/lib/postgresql/.cfha/ca.pem' },
      postgres: { data: '/var/lib/postgresql/15/main', service: 'cfha-postgresql' },
      witnesses: { secret: { file: '/etc/cfha/witness.secret' } },
      ssh: { identity: '/etc/cfha/site-login' },
    });
  });

  it('gives the data a mark that no region can have', () => {
    expect(regionFileSchema.shape.region.safeParse(aPairContext().spec.region).success).toBe(false);
  });
});

describe('the files of a pair', () => {
  const context = aPairContext({ firewall: { program: 'nftables' } });

  it('let each site log in to the other with both roles', () => {
    const login = { host: '10.77.0.12', port: '5432', database: 'vmdb' };
    const find = (user: string) => findPassword(context.secretFiles[0]?.content ?? '', { ...login, user });
    expect([find('replicator'), find('app')]).toEqual([context.passwords.replication, context.passwords.owner]);
    expect(formatNewAccessFile(context.spec)).toContain('host vmdb app 10.77.0.12/32 scram-sha-256');
  });

  it('keep the secret of the sites from the witnesses', () => {
    expect(JSON.stringify(context.installations['db1'])).toContain('sixteen characters');
    expect(JSON.stringify(context.installations['10.77.0.13'])).not.toContain('sixteen characters');
  });

  it('open no port of a cluster, and put no rule into the gate', () => {
    expect(listPortOpenings(context.spec).map(({ ports }) => ports)).toEqual(['5432', '5480']);
    expect(formatFirewallScript(context.spec, 'nftables')).toContain('table != "cfha_global"');
  });

  it('need no cluster software', () => {
    expect(listRequiredPrograms(context.spec).join()).not.toMatch(/pcs|corosync|pacemaker|fence/);
  });
});
