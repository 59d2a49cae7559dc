import { describe, expect, it } from '@jest/globals';
import { planFeedRemoval, planSkip, planEnableOrDisable } from '../../../feed/rules/steps/change-steps.ts';
import { planFeedSetup } from '../../../feed/rules/steps/init-steps.ts';
import { disableStatementLoggingSql } from '../../../lib/postgres/sql/secret-statements.ts';
import { aCandidate, aGlobal, aPublication, aSubscription } from './pretend-feed.ts';

const secrets = { conninfo: 'host=db password=geheim', verifier: 'SCRAM-SHA-256$…' };
const existing = { ...aGlobal, subscriptions: [aSubscription] };
const slots = [{ name: aSubscription.name, isActive: true, walStatus: 'reserved', isCopiedToStandbys: false }];
const statements = (steps: ReturnType<typeof planFeedSetup>): string =>
  steps.flatMap((step) => [...step.statements, ...(step.lastly ?? [])]).join('\n');

describe('cfha feed init', () => {
  it('creates role, publication and subscription', () => {
    const steps = planFeedSetup(aCandidate(), aGlobal, secrets);
    expect(steps.map(({ on, summary }) => `${on}: ${summary}`)).toEqual([
      'region: create the role cfha_feed in region 10',
      'region: create the publication miq in region 10 with 1 tables',
      'global: create the subscription region_10_subscription in the global database, which copies all rows of region 10',
    ]);
    expect(statements(steps)).toContain(
      `create publication "miq" for table only public."vms" with (publish = 'insert, update, delete')`,
    );
    expect(JSON.stringify(steps.map(({ summary }) => summary))).not.toContain('geheim');
  });

  it('keeps statements with a password out of the server’s records', () => {
    const secret = planFeedSetup(aCandidate(), aGlobal, secrets).filter((one) =>
      /SCRAM|geheim/.test(statements([one])),
    );
    expect(secret.map((step) => step.statements[0])).toEqual([disableStatementLoggingSql, disableStatementLoggingSql]);
  });

  it('deletes the rows of this region alone', () => {
    const step = planFeedSetup(aCandidate({ merge: { occupied: ['vms'] }, mayReplace: true }), aGlobal, secrets).at(-2);
    expect(step?.statements).toContain('delete from public."vms" where id >= 10000000000000 and id < 11000000000000');
  });

  it('changes nothing of an existing feed', () =>
    expect(planFeedSetup(aCandidate({ facts: { slots } }), existing, secrets)).toEqual([]));

  it('marks an existing slot of PostgreSQL 17 for its standbys, and enables the subscription after an error too', () => {
    const global = { ...aGlobal, version: 170000, subscriptions: [{ ...aSubscription, failover: false }] };
    const [step] = planFeedSetup(aCandidate({ facts: { slots, version: 170000 } }), global, secrets);
    const alter = (what: string) => `alter subscription "region_10_subscription" ${what}`;
    expect(step?.statements).toEqual([alter('disable'), alter('set (failover = true)')]);
    expect(step?.lastly).toEqual([alter('enable')]);
  });
});

describe('a global database with standbys', () => {
  const global = { ...aGlobal, standbys: 'synchronous' } as const;
  const option = "synchronous_commit = 'on'";

  it('confirms no change that its standbys lack', () => {
    expect(statements(planFeedSetup(aCandidate(), global, secrets))).toContain(option);
    const steps = planFeedSetup(
      aCandidate({ facts: { slots } }),
      { ...global, subscriptions: [aSubscription] },
      secrets,
    );
    expect(statements(steps)).toBe(`alter subscription "region_10_subscription" set (${option})`);
  });

  it('keeps a subscription that waits for the standbys already', () => {
    const subscriptions = [{ ...aSubscription, synchronousCommit: 'remote_write' }];
    expect(planFeedSetup(aCandidate({ facts: { slots } }), { ...global, subscriptions }, secrets)).toEqual([]);
  });
});

it('a subscription that is taken over gets keepalives, and its password stays in the server', () => {
  const setup = { missingOptions: { keepalives_idle: '2' } };
  const sql = statements(planFeedSetup(aCandidate({ facts: { slots }, setup }), existing, secrets));
  expect(sql).toMatch(/subconninfo \|\| .*keepalives/);
  expect(sql).not.toContain('password');
});

describe('cfha feed skip', () => {
  it('enables the subscription again after an error too, unless it was paused', () => {
    const [step] = planSkip(10, aSubscription, '0/1530C38');
    expect(step?.statements[1]).toContain("pg_replication_origin_advance(own, '0/1530C38')");
    expect(step?.lastly).toEqual(['alter subscription "region_10_subscription" enable']);
    expect(planSkip(10, { ...aSubscription, isEnabled: false }, '0/1530C38')[0]?.lastly).toBeUndefined();
  });
});

describe('cfha feed remove', () => {
  const login = { canLogin: true, canReplicate: true, isCreatedByCfha: true };
  const setup = { publications: [aPublication] };

  it('drops what cfha has created', () =>
    expect(statements(planFeedRemoval(aCandidate({ facts: { slots, login }, setup }), existing)).split('\n')).toEqual([
      'drop subscription "region_10_subscription"',
      'drop publication "miq"',
      'drop owned by "cfha_feed"',
      'drop role "cfha_feed"',
    ]));

  it('leaves the publication and the role of others', () => {
    const facts = {
      slots,
      login: { ...login, isCreatedByCfha: false },
    };
    const publications = [{ ...aPublication, isCreatedByCfha: false }];
    expect(statements(planFeedRemoval(aCandidate({ facts, setup: { publications } }), existing))).toBe(
      'drop subscription "region_10_subscription"',
    );
  });

  it('leaves the publication if another slot may read it', () => {
    const facts = {
      slots: [...slots, { name: 'other', isActive: false, walStatus: 'reserved', isCopiedToStandbys: false }],
      login,
    };
    expect(planFeedRemoval(aCandidate({ facts, setup }), existing)).toHaveLength(1);
  });

  it('drops a subscription whose slot is missing', () =>
    expect(statements(planFeedRemoval(aCandidate(), existing))).toContain('set (slot_name = none)'));
});

describe('cfha feed pause and resume', () => {
  it('change only a subscription in another state', () => {
    expect(planEnableOrDisable(10, aSubscription, true)).toEqual([]);
    expect(statements(planEnableOrDisable(10, aSubscription, false))).toBe(
      'alter subscription "region_10_subscription" disable',
    );
  });
});
