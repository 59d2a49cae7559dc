// An old server's access rules on their way into a region, and in the years after.
import { describe, expect, it } from '@jest/globals';
import { flattenFile } from '../../../../bootstrap/source/access/flatten.ts';
import { parseRules } from '../../../../bootstrap/source/access/old-access.ts';
import { listRuleTies } from '../../../../bootstrap/source/comparison/host-ties.ts';
import { describeWishes } from '../../../../bootstrap/source/comparison/wishes.ts';
import { formatNewAccessFile, mergeRegionAccess } from '../../../../region/access/region-rules.ts';
import { aContext, aFile, aSpec } from '../pretend-hosts.ts';

function flatten(version: number, texts: Record<string, string>) {
  const contents = new Map(Object.entries(texts));
  const files = {
    read: (path: string) => Promise.resolve(contents.get(path) ?? Promise.reject(new Error(`no ${path}`))),
    exists: (path: string) => Promise.resolve(contents.has(path)),
    list: () => Promise.resolve(['b.conf', 'a.conf', 'a.conf~']),
  };
  return flattenFile(files, version, '/etc/hba');
}

describe('the rules of an old server', () => {
  it.each([
    [13, 'hostssl all all all md5 clientcert=1 # old', 'hostssl all all all md5 clientcert=verify-ca'],
    [13, 'hostssl all all all cert clientcert=1', 'hostssl all all all cert clientcert=verify-full'],
    [13, 'hostssl all all all md5 clientcert=0', 'hostssl all all all md5'],
    [
      14,
      'host "all" \\\n +"a b" all ldap ldapprefix="cn=" ldapsuffix=", dc=x"',
      'host "all" +"a b" all ldap ldapprefix=cn= ldapsuffix=", dc=x"',
    ],
  ])('of version %d: %j', async (version, line, wanted) =>
    expect(await flatten(version, { '/etc/hba': line })).toEqual([wanted]),
  );

  it('keep the order of their included files', async () => {
    const texts = {
      '/etc/hba': 'include_dir d\ninclude_if_exists none\nlocal all @names peer',
      '/etc/d/a.conf': 'local a all reject',
      '/etc/d/b.conf': 'local b all reject',
      '/etc/names': 'x, y\nz',
    };
    expect(await flatten(16, texts)).toEqual(['local a all reject', 'local b all reject', 'local all x,y,z peer']);
  });

  it('are named if they depend on the old host, or if the firewall shuts their clients out', async () => {
    const wishes = describeWishes(aContext(aSpec({ firewall: { program: 'nftables' } })));
    const [inside = ''] = aFile.postgres.clients;
    const lines = [
      `host a all ${inside} md5`,
      `host b all ${inside} pam`,
      'host c all 192.0.2.0/24 md5',
      'host d all 192.0.2.0/24 reject',
      'host e all ::1/128 trust',
    ];
    expect((await listRuleTies(parseRules(lines), wishes)).map(({ says }) => says)).toEqual([
      expect.stringMatching(/"host b .*set-up of pam/),
      expect.stringMatching(/firewall .*"host c /),
    ]);
  });
});

describe('a carried rule', () => {
  const carried = 'host all all all reject # from the old server';
  const present = formatNewAccessFile(aSpec()).replace(/^host.* vmdb_production /m, `${carried}\n$&`);
  const merge = (postgres: object, removeForeign = false) =>
    mergeRegionAccess(aSpec({ postgres: { ...aFile.postgres, ...postgres } }), {
      text: present,
      invalid: [],
      removeForeign,
    }).text;

  it.each([false, true])('stays in its place, with --remove-foreign: %s', (removes) => {
    expect(present).toContain(carried);
    expect(merge({}, removes)).toBe(present);
  });

  it('comes after a new rule of postgres.access, and before a new network of postgres.clients', () => {
    const text = merge({
      access: [{ database: 'all', role: 'all', address: '192.0.2.7' }],
      clients: ['198.51.100.0/24'],
    });
    expect(text).toMatch(/192\.0\.2\.7\/32.*\n.*from the old server\n.*198\.51\.100\.0\/24.*\n$/);
  });
});
