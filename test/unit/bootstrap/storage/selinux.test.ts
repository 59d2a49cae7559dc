import { describe, expect, it } from '@jest/globals';
import type { HostFacts } from '../../../../bootstrap/look/facts.ts';
import { listStorageAndMountFindings } from '../../../../bootstrap/preflight/findings/data.ts';
import { listLabelledFolders, buildLabelQuestion, formatLabelPattern } from '../../../../bootstrap/storage/selinux.ts';
import { formatMessage } from '../../../../region/messages.ts';
import { listGoals } from '../../../../bootstrap/plan.ts';
import { reachGoals } from '../../../../bootstrap/engine/goal-loop.ts';
import { createSpawnExec } from '../../../../lib/host/processes/spawn.ts';
import { findInStory, endsTheSame } from '../killed-anywhere.ts';
import { aContext, aFile, aSpec, PretendHosts } from '../pretend-hosts.ts';
import { readLabels } from '../../../../bootstrap/storage/labels.ts';
import { factsOf } from '../../../harness/bootstrap/look.ts';

const data = '/data/main';
const spec = aSpec({ postgres: { ...aFile.postgres, data } });
const context = aContext(spec);
const rotating = aContext(aSpec({ postgres: { ...aFile.postgres, data, log: { rotate: 'logrotate' } } }));
const run = (hosts: PretendHosts) => reachGoals(listGoals(context), hosts.facts, hosts);

function enforcing(labels: NonNullable<HostFacts['labels']> = { [data]: { wanted: 'default_t' } }): PretendHosts {
  const hosts = new PretendHosts(context);
  for (const host of Object.values(hosts.hosts)) host.labels = labels;
  return hosts;
}

describe('where SELinux enforces', () => {
  it('data elsewhere are labelled before the cluster starts them, killed anywhere to the same end', async () => {
    const hosts = enforcing();
    expect(await run(hosts)).toMatchObject({ ended: 'done' });
    const at = (text: string) => findInStory(hosts, text);
    expect(at(`db2: label ${data}`)).toBeGreaterThan(0);
    expect(at('start')).toBeLessThan(at(`label ${data}`));
    expect(at(`db2: label ${data}`)).toBeLessThan(at('create the cluster'));
    expect(await run(hosts)).toMatchObject({ ended: 'done', executed: 0 });
    await endsTheSame(hosts, enforcing, run);
  });

  it.each([
    ['as the policy has it', { wanted: 'postgresql_db_t', is: 'postgresql_db_t' }, 0],
    ['not there yet', { wanted: 'postgresql_db_t' }, 0],
    ['moved in from elsewhere', { wanted: 'postgresql_db_t', is: 'user_home_t' }, 1],
    ['unknown to the policy', { wanted: 'default_t', is: 'postgresql_db_t' }, 1],
  ])('a folder that is %s', (_, label, lacks) => {
    const goal = listGoals(context).find(({ id }) => id === 'nodes/labels');
    const { facts } = enforcing({ [data]: label });
    expect(goal?.lacks(facts)).toHaveLength(lacks * spec.nodes.length);
    expect(goal?.commands(facts)).toHaveLength(lacks * spec.nodes.length);
  });

  it('the folders are those of the data, the storage and an archive of its own, not one of a filer', () => {
    const of = (archive: object) =>
      listLabelledFolders(
        aSpec({ postgres: { ...aFile.postgres, data, archive }, storage: { device: '/dev/sdb', mount: '/data' } }),
        context.layout,
        'db1',
      );
    expect(of({ directory: '/srv/wal' })).toEqual(['/data', data, '/srv/wal']);
    expect(of({ directory: '/srv/wal', mount: { from: 'filer:/wal' } })).toEqual(['/data', data]);
  });

  it('the log and the port get their own types', () => {
    const goal = listGoals(rotating).find(({ id }) => id === 'nodes/labels');
    const { facts } = enforcing({ [`${data}/log`]: { wanted: 'postgresql_db_t' }, 'tcp/5433': { wanted: 'none' } });
    const [log, port] = goal?.commands(facts) ?? [];
    expect(log?.input).toContain('postgresql_log_t');
    expect(port?.input).toContain('{"type":"postgresql_port_t","port":"5433"}');
  });

  it('a denied connection to S3 is refused, with the rule for its port', () => {
    const host = { ...factsOf({}), deniedS3Port: 'http_port_t' };
    expect(listStorageAndMountFindings(context, 'db1', host).map(formatMessage)).toMatchObject([
      {
        says: expect.stringContaining('db1: SELinux forbids'),
        todo: expect.stringContaining('(allow postgresql_t http_port_t (tcp_socket'),
      },
    ]);
  });

  it('the rule holds for what is made beside the data, and for nothing else', () => {
    const rule = new RegExp(`^${formatLabelPattern('/data/v1.5')}$`);
    for (const path of ['', '/base/1', '.cfha-new', '.cfha-new/base', '.cfpgsql-copying/base', '.cfpgsql-old'])
      expect(`/data/v1.5${path}`).toMatch(rule);
    for (const path of ['/data/v1x5', '/data/v1.50', '/data/v1.5.other']) expect(path).not.toMatch(rule);
  });
});

it('the look finds no labels where there is no SELinux, as here', async () => {
  expect(await readLabels(createSpawnExec(), buildLabelQuestion(spec, context.layout, 'db1'))).toEqual({});
});
