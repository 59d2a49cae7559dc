// A test here fails if a default changes without an entry in bootstrap/defaults/.
import { describe, expect, it } from '@jest/globals';
import assert from 'node:assert/strict';
import { findUnreachedGoals, type UnreachedGoal } from '../../../../bootstrap/engine/output/run-result.ts';
import type { Facts } from '../../../../bootstrap/look/facts.ts';
import { listGoals } from '../../../../bootstrap/plan.ts';
import { addApplicationKeys } from '../../../../region/file/application-keys.ts';
import { addMissingKeys } from '../../../../region/file/safe-defaults.ts';
import { regionFileSchema } from '../../../../region/file/schema.ts';
import { separateOffers } from '../../../../bootstrap/defaults/offers.ts';
import { listUpgradeGoals } from '../../../../update/cfha-upgrade/goals.ts';
import {
  readBuiltRegions,
  runGoalCommands,
  storedReleases,
  storedRepositories,
  type BuiltRegion,
} from '../../../harness/packages/stored.ts';
import { aContext, PretendHosts } from '../pretend-hosts.ts';

function toContext(keys: object, { configuration }: BuiltRegion) {
  const parameters = Object.values(configuration.resources ?? {}).find(
    (one) => one?.attributes['rep_mode'],
  )?.attributes;
  const { content } = addMissingKeys(keys, { parameters: parameters ?? {}, takesBackups: 'backup' in keys });
  const context = aContext(regionFileSchema.parse(addApplicationKeys(content)));
  return { ...context, passwords: { ...context.passwords, repositories: storedRepositories } };
}

const listIds = (all: readonly UnreachedGoal[]) => all.map(({ goal }) => goal.id);
const listLacks = (all: readonly UnreachedGoal[]) => all.flatMap(({ lacks }) => lacks);

/** The simulated primary always has today's role for the health endpoint. */
function withRecordedRole({ hosts }: Facts, { grants }: BuiltRegion): Facts {
  const { db1 } = hosts;
  assert(db1?.server.state === 'primary');
  const { cfha_health: _, ...others } = db1.server.roles;
  const ofRole = grants.filter((grant) => grant.endsWith('TO cfha_health;')).join();
  const lacking = ofRole.includes('pg_ls_archive_statusdir') ? [] : ['no archive status'];
  const role = ofRole === '' ? { roles: others } : { attributes: { ...db1.server.attributes, cfha_health: lacking } };
  return { hosts: { ...hosts, db1: { ...db1, server: { ...db1.server, ...role } } } };
}

/**
 * Returns the recorded region after `cfha upgrade`. `unsimulated`: what simulated hosts lack even after today's
 * bootstrap.
 */
async function upgrade(release: string, name: string) {
  const built = readBuiltRegions(release)[name];
  assert(built !== undefined);
  const context = toContext(built.keys, built);
  const hosts = new PretendHosts(context);
  await runGoalCommands(hosts, listGoals(context));
  const unsimulated = listLacks(findUnreachedGoals(listGoals(context), hosts.facts));
  hosts.configure(built.configuration);
  for (const [node, host] of Object.entries(hosts.hosts)) {
    Object.assign(host, built.host, { files: built.files[node] });
    await runGoalCommands(hosts, listUpgradeGoals(context, node));
  }
  const compare = (keys: object = {}) => {
    const changed = toContext({ ...built.keys, ...keys }, built);
    return separateOffers(changed, listGoals(changed), withRecordedRole(hosts.facts, built));
  };
  return { built, context, hosts, unsimulated, compare };
}

describe.each(storedReleases)('after cfha upgrade, a region of %s', (release) => {
  it.each(Object.keys(readBuiltRegions(release)))('has no drift: %s', async (name) => {
    const { compare, unsimulated } = await upgrade(release, name);
    expect(listLacks(compare().drift).filter((lack) => !unsimulated.includes(lack))).toEqual([]);
  });

  it('has drift for each file that was edited', async () => {
    const { built, hosts, compare } = await upgrade(release, 'provisioned');
    const paths = Object.keys(built.files['db2'] ?? {}).filter((path) => !path.endsWith('pg_hba.conf'));
    for (const path of paths) hosts.change('db2', path);
    const lacks = listLacks(compare().drift).join('\n');
    for (const path of paths) expect(lacks).toContain(`db2: ${path} `);
    expect(lacks).not.toContain('db1');
  });

  it('has drift for values that were set by hand', async () => {
    const { built, hosts, compare } = await upgrade(release, 'plain');
    const { properties, resources } = built.configuration;
    assert(resources?.['postgresql'] !== undefined);
    const attributes = { ...resources['postgresql'].attributes, password_auth: 'md5' };
    hosts.configure({
      properties: { ...properties, 'dc-deadtime': '9s' },
      resources: { ...resources, postgresql: { ...resources['postgresql'], attributes } },
    });
    const host = hosts.host('db2');
    host.corosync &&= { ...host.corosync, consensus: 300 };
    host.access &&= host.access.replace('scram-sha-256', 'trust');
    expect(listIds(compare().drift)).toEqual([
      'postgres/access',
      'cluster/timeouts',
      'cluster/configured',
      'cluster/parameters',
    ]);
  });

  it('has drift for what a changed region file asks for', async () => {
    const { built, compare } = await upgrade(release, 'provisioned');
    const { postgres } = built.keys as { postgres: object };
    const { drift } = compare({ postgres: { ...postgres, clients: ['10.5.0.0/24'], settings: { work_mem: '9MB' } } });
    expect(listIds(drift)).toEqual(['nodes/firewall', 'postgres/settings', 'postgres/access']);
  });
});

describe.each(['effaa58e', '3e97860c', 'aff06998'])('a region with the former defaults of %s', (release) => {
  it.each(Object.keys(readBuiltRegions(release)))('has offers: %s', async (name) => {
    const { drift, offers } = (await upgrade(release, name)).compare();
    expect(listIds(drift)).not.toContain('backup/taken');
    expect(listIds(offers)).toContain('cluster/link-timers');
  });

  it('has drift with SELinux for its log rotation, and for the label of its data alone', async () => {
    const { context, hosts, compare } = await upgrade(release, 'provisioned');
    hosts.host('db1').labels = { [`${context.layout.data}/log`]: { wanted: 'postgresql_db_t' } };
    expect(listIds(compare().drift)).toEqual(['postgres/logrotate']);
    hosts.host('db1').labels = { [context.layout.data]: { wanted: 'var_t' } };
    expect(listIds(compare().drift)).toContain('nodes/labels');
  });

  it('gets the offers from bootstrap; then the former values are drift', async () => {
    const { built, context, hosts } = await upgrade(release, 'plain');
    const goals = listGoals(context);
    await runGoalCommands(hosts, goals);
    expect(separateOffers(context, goals, hosts.facts)).toEqual({ drift: [], offers: [] });
    hosts.configure(built.configuration);
    for (const host of Object.values(hosts.hosts)) host.corosync = built.host.corosync;
    const { drift, offers } = separateOffers(context, goals, hosts.facts);
    expect(listIds(drift)).toContain('cluster/timeouts');
    expect(offers).toEqual([]);
  });
});

it('a newer default that the region file names is no offer', async () => {
  const { compare } = await upgrade('effaa58e', 'plain');
  const { drift } = compare({ agent: { parameters: { password_auth: 'scram-sha-256' } } });
  expect(listIds(drift)).toEqual(['cluster/parameters']);
});
