import { tmpdir } from 'node:os';
import { expect, it } from '@jest/globals';
import { stringify } from 'yaml';
import { reachGoals } from '../../../../bootstrap/engine/goal-loop.ts';
import { buildRegionContext, listSecrets } from '../../../../bootstrap/context.ts';
import { findClusterFacts } from '../../../../bootstrap/look/facts.ts';
import { buildFenceProbe } from '../../../../bootstrap/fencing/device-probe.ts';
import { listGoals } from '../../../../bootstrap/plan.ts';
import { parseRegionFile } from '../../../../region/file/region-file.ts';
import { aContext, aFile, PretendHosts } from '../../bootstrap/pretend-hosts.ts';

const password = { env: 'PASSWORD' };
const { replication, database } = aFile.postgres;

function read(token: string, options = {}) {
  const secrets = { api_token: { env: 'TOKEN' } };
  const file = {
    ...aFile,
    fencing: { devices: [{ name: 'cloud', agent: 'fence_hetzner', options, secrets, hosts: { db1: 1, db2: 2 } }] },
    postgres: { ...aFile.postgres, replication: { ...replication, password }, database: { ...database, password } },
  };
  const fromEnvironment = (name: string): string => (name === 'TOKEN' ? token : 'of a role');
  return parseRegionFile(stringify(file), tmpdir(), { fromEnvironment, ask: () => undefined });
}

function buildContext(token: string) {
  const result = read(token);
  if ('problems' in result) throw new Error(JSON.stringify(result.problems));
  return buildRegionContext({ ...aContext(result.spec), passwords: { ...aContext().passwords, ...result.passwords } });
}

it('keeps a secret option in the files of cibsecret, masks it, and tests the device with it', () => {
  const context = buildContext('canary');
  expect(context.secretFiles.slice(0, 2).map(({ path, content }) => [path, content])).toEqual([
    ['/var/lib/pacemaker/lrm/secrets/cloud/api_token', 'canary\n'],
    ['/var/lib/pacemaker/lrm/secrets/cloud/api_token.sign', '1a93b59c9a4c9da9b85259447e678c76\n'],
  ]);
  expect(listSecrets(context)).toContain('canary');
  expect(buildFenceProbe(context)).toMatchObject([{ device: { attributes: { api_token: 'canary' } } }]);
});

it('has no secret in the CIB, and changes the CIB only with a secret', async () => {
  const first = buildContext('canary');
  const hosts = new PretendHosts(first);
  const apply = async (context: typeof first): Promise<string> => {
    expect(await reachGoals(listGoals(context), hosts.facts, hosts)).toMatchObject({ ended: 'done' });
    return JSON.stringify(findClusterFacts(hosts.facts)?.configuration);
  };
  const cib = await apply(first);
  expect(cib).toContain('"api_token":"lrm://"');
  expect(cib).not.toContain('canary');
  expect(await apply(first)).toBe(cib);
  expect(await apply({ ...buildContext('another'), verifiers: first.verifiers })).not.toBe(cib);
});

it.each([
  ['that Pacemaker would cut', read('x'.repeat(255)), 'secrets.api_token'],
  ['that Pacemaker would trim', read('canary '), 'secrets.api_token'],
  ['that the options have too', read('canary', { api_token: 'x' }), 'options.api_token'],
])('refuses a secret %s', (_, result, key) =>
  expect(result).toMatchObject({ problems: [{ path: `fencing.devices[0].${key}` }] }),
);
