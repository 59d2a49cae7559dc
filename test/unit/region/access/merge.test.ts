import { describe, expect, it } from '@jest/globals';
import { formatRule } from '../../../../region/access/access-file.ts';
import { mergeRegionAccess, formatNewAccessFile } from '../../../../region/access/region-rules.ts';
import { aSpec } from '../../bootstrap/pretend-hosts.ts';

const spec = aSpec();
const fresh = formatNewAccessFile(spec);
const merge = (text: string, more: Partial<Parameters<typeof mergeRegionAccess>[1]> = {}) =>
  mergeRegionAccess(spec, { text, invalid: [], removeForeign: false, ...more });
const lines = (text: string) => text.trimEnd().split('\n');
const before = (line: string, found: string) => fresh.replace(line, `${found}\n${line}`);
const client = 'host vmdb_production cloudforms 10.77.0.0/24 scram-sha-256 # cfha';
const agent = 'local all postgres peer # cfha';

describe('lines of an administrator in pg_hba.conf', () => {
  it.each([
    ['of a second role', 'host vmdb_production reporting 10.77.0.0/24 scram-sha-256'],
    ['of an exporter', 'host postgres exporter 10.9.0.5/32 md5'],
    ['of a host for backups, as the replication role', 'host replication replicator 10.9.0.9/32 scram-sha-256'],
    ['of a pooler, by its name', 'hostssl "my db" pooler pool.example.com scram-sha-256'],
    ['with a separate mask', 'host all reporting 10.9.0.0 255.255.0.0 scram-sha-256'],
    ['of all roles, with a password', 'host all all 10.9.0.0/16 scram-sha-256'],
    ['that continue', 'host vmdb_production reporting \\\n  10.9.0.0/16 scram-sha-256'],
    ['that include others', 'include_if_exists more.conf'],
    ['of a role without a password that the region does not know', 'host postgres exporter 10.9.0.5/32 trust'],
  ])('%s stay in place at the end', (_, line) => {
    const text = `${fresh}# for us\n${line}\n`;
    expect(merge(text)).toMatchObject({
      text,
      missing: [],
      removed: [],
      foreign: [{ line: lines(fresh).length + 2, text: line }],
    });
  });

  it.each([
    ['an exception for one client', 'host all all 10.77.0.66/32 reject'],
    ['the same access for more clients', 'host all all 10.77.0.0/16 md5'],
    ['other roles', 'host all reporting all reject'],
  ])('stay in place before a line of the region: %s', (_, line) => {
    const text = before(client, line);
    expect(merge(text)).toMatchObject({ text, missing: [], removed: [] });
  });

  it.each([
    ['all clients', client, 'host all all 0.0.0.0/0 reject', /before "host vmdb_production cloudforms .* overrides/],
    ['the agent', agent, 'local all all scram-sha-256', /before "local all postgres peer"/],
    ['the agent without a password', agent, 'local all all trust', /before "local all postgres peer"/],
    [
      'one standby',
      agent,
      'host all all 10.77.0.12/32 reject',
      /before "host replication,postgres replicator 10.77.0.12/,
    ],
    ['clients that are in another file', agent, 'include more.conf', /cannot read this line, which comes before/],
  ])('that decide for %s contradict the region file', (_, there, line, because) => {
    const merged = merge(before(there, line));
    expect(merged).toMatchObject({ text: fresh, missing: [], foreign: [], removed: [{ record: { text: line } }] });
    expect(merged.removed[0]?.because).toMatch(because);
  });

  it.each([
    ['host all all 0.0.0.0/0 trust', /admits postgres, cfha_health, replicator, cloudforms without a password/],
    ['host vmdb_production cloudforms 10.9.0.0/16 password', /in clear text/],
    ['host all all 10.9.0.0 255.255.0.0 trust', /without a password/],
    ['host vmdb_production cloudforms 10.0.0.0/8 scram-sha-256', /admits cloudforms from 10.0.0.0\/8, and the region/],
    ['host all cloudforms all scram-sha-256', /admits cloudforms from all/],
  ])('that open what the region file closes contradict it: %s', (line, because) => {
    const merged = merge(`${fresh}${line}\n`);
    expect(merged).toMatchObject({ text: fresh, foreign: [], removed: [{ record: { text: line } }] });
    expect(merged.removed[0]?.because).toMatch(because);
  });

  it('that PostgreSQL cannot read are removed: with one of them it would not start', () => {
    const line = lines(fresh).length + 1;
    const merged = merge(`${fresh}host all monitor 10.9.0.5/99 md5\n`, {
      invalid: [{ line, error: 'invalid IP mask' }],
    });
    expect(merged).toMatchObject({
      text: fresh,
      removed: [{ record: { line }, because: expect.stringContaining('invalid IP mask') as unknown }],
    });
  });

  it('are printed without options and control characters', () => {
    const line = 'host all reporting 10.9.0.0/16 ldap ldapserver=a ldapbindpasswd="geheim \u001b[2J"';
    const [record] = merge(`${fresh}${line}\n`).foreign;
    expect(formatRule(record ?? { text: '', rule: undefined })).toBe('host all reporting 10.9.0.0/16 ldap …');
    expect(formatRule({ text: 'geheim\u001b[2J password b', rule: 'unreadable' })).toBe('geheim [2J password');
  });

  it('are removed with --remove-foreign, and comments stay', () => {
    const merged = merge(`${fresh}# ours\nhost postgres exporter 10.9.0.5/32 md5\n`, { removeForeign: true });
    expect(merged).toMatchObject({ text: `${fresh}# ours\n`, foreign: [], removed: [{ because: '--remove-foreign' }] });
  });
});

describe('lines of the region file', () => {
  it('that are missing come back at their place, between those of an administrator', () => {
    const line = 'host all all 10.77.0.66/32 reject';
    const text = before(client, line);
    const without = text.replace(`${client}\n`, '').replace(`${agent}\n`, '');
    expect(merge(without)).toMatchObject({ missing: [expect.anything(), expect.anything()], removed: [] });
    expect(lines(merge(without).text).toSorted()).toEqual(lines(text).toSorted());
    expect(merge(merge(without).text).text).toBe(merge(without).text);
  });

  it('of a former region file are removed', () => {
    const merged = merge(`${fresh}host vmdb_production cloudforms 10.88.0.0/24 scram-sha-256 # cfha\n`);
    expect(merged).toMatchObject({ text: fresh, removed: [], former: [{ marked: true }] });
  });

  it('of an earlier version of cfha get their mark', () => {
    const earlier = `# cfha region dc1\n# Written by cfha bootstrap: change the region file, not this one.\n# TYPE  DATABASE  USER  ADDRESS  METHOD\n${lines(
      fresh,
    )
      .filter((line) => !line.startsWith('#'))
      .join('\n')
      .replaceAll(' # cfha', '')}\n`;
    expect(merge(earlier)).toMatchObject({ text: fresh, missing: [], removed: [], foreign: [] });
  });

  it('in another order get their order back, and stay above a line that follows them', () => {
    const [first = '', ...rest] = lines(fresh).filter((line) => !line.startsWith('#'));
    const merged = merge([...rest, first, 'host postgres exporter all md5'].join('\n'));
    expect(merged.text).toBe(`${fresh}host postgres exporter all md5\n`);
  });

  it('come first in a file without any', () => {
    expect(merge('host postgres exporter all md5').text).toBe(`${fresh}host postgres exporter all md5\n`);
  });
});
