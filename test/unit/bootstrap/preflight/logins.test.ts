import { expect, it } from '@jest/globals';
import { parse } from 'yaml';
import type { SourceLogin } from '../../../../bootstrap/source/look/placement-facts.ts';
import { listRefusedLoginNotes } from '../../../../bootstrap/source/findings/logins.ts';
import { aFile, aSpec } from '../pretend-hosts.ts';

const login = (role: string, database: string, address?: string): SourceLogin => ({ role, database, address });
const findNote = (logins: readonly SourceLogin[], keys: object = {}) =>
  listRefusedLoginNotes(aSpec({ postgres: { ...aFile.postgres, clients: ['10.1.0.0/16'], ...keys } }), logins)[0] as
    { names: string; remedy: string } | undefined;
const withRules = (...access: object[]) => ({ roles: [{ name: 'zabbix' }], access });
const zabbix = login('zabbix', 'zabbix', '10.2.0.5');
const rule = { database: 'zabbix', role: 'zabbix', address: '10.2.0.0/24' };

it.each<[string, SourceLogin, object, boolean]>([
  ['the owner among the clients', login('cloudforms', 'vmdb_production', '10.1.0.5'), {}, false],
  ['the owner without a session', login('cloudforms', 'vmdb_production'), {}, false],
  ['the owner from elsewhere', login('cloudforms', 'vmdb_production', '10.2.0.5'), {}, true],
  ['the owner in another database', login('cloudforms', 'reports', '10.1.0.5'), {}, true],
  ['a role without a rule', zabbix, {}, true],
  ['a role with a rule', zabbix, withRules(rule), false],
  ['a role with a rule for another network', zabbix, withRules({ ...rule, address: '10.3.0.0/24' }), true],
  ['a role with a rule for a host name', zabbix, withRules({ ...rule, address: 'zabbix.example.com' }), false],
  [
    'a role that an earlier rule rejects',
    zabbix,
    withRules({ ...rule, method: 'reject', address: '10.2.0.5' }, rule),
    true,
  ],
  ['a role with only a local rule', zabbix, withRules({ type: 'local', database: 'zabbix', role: 'zabbix' }), true],
])('%s', (_, one, keys, isRefused) => expect(findNote([one], keys) !== undefined).toBe(isRefused));

it('prints keys that admit each login as they are pasted', () => {
  const logins = [
    login('zabbix', 'zabbix'),
    zabbix,
    zabbix,
    login('redmine', 'redmine_default'),
    login('cloudforms', 'vmdb_production', 'fd00::5'),
  ];
  const note = findNote(logins);
  expect(note?.names).toBe(
    'zabbix to zabbix from 10.2.0.5, cloudforms to vmdb_production from fd00::5, redmine to redmine_default',
  );
  const pasted = [...String(note?.remedy).matchAll(/`(.*?)`/g)].map(([, keys]) => keys).join('\n');
  expect(findNote(logins, parse(pasted) as object)).toBeUndefined();
});

it('prints no rule for the role postgres, which the region file refuses', () =>
  expect(findNote([login('postgres', 'shop', '10.1.0.5')])?.remedy).toMatch(/a role of their own/));
